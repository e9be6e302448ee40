import { useState, type Dispatch, type StateUpdater } from "preact/hooks";
import { get, useAnswer, useSearch, type Report } from "../api";
import { bytes, count, expiry, microseconds, moment, shown } from "../format";
import { Failure, Silent, Table, type Column } from "../parts";

interface HotKey {
  key: string;
  id: string;
  node: string;
  microseconds?: number;
  bytes?: number;
}

interface HotKeys {
  /** When the page got the result. */
  at: number;
  sampleRatio: number;
  byTime: HotKey[];
  byBytes: HotKey[];
  silent: string[];
}

interface ScannedKey {
  key: string;
  id: string;
  node: string;
  type: string;
  bytes: number;
  ttlMs: number;
  expiresAt?: number;
}

interface ScannedKeys {
  /** When the page got the result. */
  at: number;
  /** Only while the search is running. */
  scanned?: number;
  done?: boolean;
  keys: ScannedKey[];
  /** The number of keys without access. */
  refused?: number;
  silent?: string[];
}

/** A key, with a link to its value. */
export function KeyLink(props: { name: string; id: string }) {
  return (
    <a class="key" href="#browse" onClick={() => sessionStorage.setItem("key", props.id)}>
      {props.name}
    </a>
  );
}

/** The results of the last searches, which stay while the user looks at other pages. */
export interface Results {
  hot?: HotKeys;
  "large-keys"?: ScannedKeys;
  "expiring-keys"?: ScannedKeys;
}

interface Shared {
  results: Results;
  onChange: Dispatch<StateUpdater<Results>>;
}

/** @param keys the number of keys in the cluster */
export function TopKeys(props: Shared & { keys: number }) {
  return (
    <>
      <h1>Hot, large and expiring keys</h1>
      <Hot {...props} />
      <Scan path="large-keys" {...props} />
      <Scan path="expiring-keys" {...props} />
      <Slots />
    </>
  );
}

function Hot(props: Shared) {
  const [seconds, setSeconds] = useState("5");
  const found = props.results.hot;
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");

  async function watch() {
    setBusy(true);
    setFailure("");
    try {
      const hot = { ...(await get<HotKeys>("hot-keys", { seconds })), at: Date.now() };
      props.onChange((old) => ({ ...old, hot }));
    } catch (error) {
      setFailure((error as Error).message);
    }
    setBusy(false);
  }

  const node: Column<HotKey> = { name: "Node", cell: (row) => row.node };
  const key: Column<HotKey> = { name: "Key", cell: (row) => <KeyLink name={row.key} id={row.id} /> };
  return (
    <section>
      <div class="toolbar">
        <h2>Hot keys</h2>
        <label>
          Watch for
          <select value={seconds} onChange={(event) => setSeconds(event.currentTarget.value)}>
            <option value="5">5 seconds</option>
            <option value="30">30 seconds</option>
            <option value="60">1 minute</option>
          </select>
        </label>
        <button type="button" onClick={watch} aria-busy={isBusy} disabled={isBusy}>
          Find hot keys
        </button>
        {found && <span class="quiet">As of {moment(found.at)}</span>}
      </div>
      <Failure text={failure} />
      <Silent nodes={found?.silent} />
      {!found && (
        <p class="quiet">Watches the commands on all masters, and ranks their keys by CPU time and network.</p>
      )}
      {found && (
        <div class="columns">
          <Table
            caption="By CPU time"
            empty="No key was used."
            rows={found.byTime}
            columns={[
              key,
              node,
              { name: "Time", cell: (row) => microseconds((row.microseconds ?? 0) * found.sampleRatio), isNumber: true },
            ]}
          />
          <Table
            caption="By network bytes"
            empty="No key was used."
            rows={found.byBytes}
            columns={[
              key,
              node,
              { name: "Bytes", cell: (row) => bytes((row.bytes ?? 0) * found.sampleRatio), isNumber: true },
            ]}
          />
        </div>
      )}
    </section>
  );
}

const SCANS = {
  "large-keys": { title: "Large keys", button: "Find large keys", empty: "There are no keys." },
  "expiring-keys": { title: "Keys that expire next", button: "Find expiring keys", empty: "No key has an expiry." },
};

/** A search that examines every key. */
function Scan(props: Shared & { path: keyof typeof SCANS; keys: number }) {
  const { path } = props;
  const { title, button, empty } = SCANS[path];
  const found = props.results[path];
  const search = useSearch<ScannedKeys>((event) =>
    props.onChange((old) => ({ ...old, [path]: { ...event, at: Date.now() } })),
  );

  function start() {
    props.onChange((old) => ({ ...old, [path]: undefined }));
    search.start(path);
  }

  const progress = `${count(found?.scanned ?? 0)} of ${count(props.keys)} keys`;
  return (
    <section>
      <div class="toolbar">
        <h2>{title}</h2>
        <button type="button" onClick={search.isBusy ? search.stop : start}>
          {search.isBusy ? "Stop" : button}
        </button>
        {(search.isBusy || found) && (
          <span class="quiet" aria-live="polite">
            {search.isBusy || !found
              ? `${progress} examined so far`
              : `As of ${moment(found.at)}${found.done ? "" : `, stopped after ${progress}`}`}
          </span>
        )}
      </div>
      <Failure text={search.failure} />
      <Silent nodes={found?.silent} />
      {!!found?.refused && (
        <p class="quiet">Keys that you must not read, or that were just moved: {count(found.refused)}</p>
      )}
      {!found && <p class="quiet">Examines every key on the replicas, so that the masters stay fast.</p>}
      {found && (
        <Table
          caption={title}
          empty={found.done ? empty : "None found so far."}
          rows={found.keys}
          columns={[
            { name: "Key", cell: (row) => <KeyLink name={row.key} id={row.id} /> },
            { name: "Type", cell: (row) => row.type },
            { name: "Expires", cell: (row) => (row.expiresAt ? moment(row.expiresAt) : expiry(row.ttlMs)) },
            { name: "Examined on", cell: (row) => row.node },
            { name: "Memory", cell: (row) => bytes(row.bytes), isNumber: true },
          ]}
        />
      )}
    </section>
  );
}

/** The metrics of CLUSTER SLOT-STATS. Nodes report all but the first only with cluster-slot-stats-enabled. */
const METRICS = [
  { metric: "key-count", name: "Keys", unit: count },
  { metric: "cpu-usec", name: "CPU time", unit: microseconds },
  { metric: "network-bytes-in", name: "Bytes in", unit: bytes },
  { metric: "network-bytes-out", name: "Bytes out", unit: bytes },
];

function Slots() {
  const [by, setBy] = useState("key-count");
  const { answer, error } = useAnswer<Report<Record<string, number>>>("slots", { by });
  return (
    <section>
      <div class="toolbar">
        <h2>Slots by load</h2>
        <label>
          Ordered by
          <select name="by" value={by} onChange={(event) => setBy(event.currentTarget.value)}>
            {METRICS.map(({ metric, name }) => (
              <option key={metric} value={metric}>
                {name}
              </option>
            ))}
          </select>
        </label>
      </div>
      <Failure text={error} />
      <Silent nodes={answer?.silent} />
      {answer && (
        <Table
          caption="Slots by load"
          empty="No slot is used."
          rows={answer.rows}
          columns={[
            { name: "Slot", cell: (row) => row["slot"] },
            { name: "Node", cell: (row) => row["node"] },
            ...METRICS.filter(({ metric }) => answer.rows.some((row) => metric in row)).map(({ metric, name, unit }) => ({
              name,
              cell: (row: Record<string, number>) => shown(row[metric], unit),
              isNumber: true,
            })),
          ]}
        />
      )}
    </section>
  );
}
