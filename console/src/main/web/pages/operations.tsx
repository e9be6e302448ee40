import type { ComponentChildren } from "preact";
import { useEffect, useState } from "preact/hooks";
import { follow, post } from "../api";
import type { Cluster } from "../cluster";
import { moment } from "../format";
import { Confirmation, Failure, NodeOptions } from "../parts";

const TITLES = {
  rebalance: "Rebalance",
  add: "Add a node",
  remove: "Remove a node",
  backup: "Back up",
} as const;
type Name = keyof typeof TITLES;

/** The latest operation of any user; empty if there was none. */
interface Started {
  name?: Name;
  user: string;
  at: number;
  running: boolean;
  output: string;
  failure?: string;
}

export function Operations(props: { cluster: Cluster; isReadOnly: boolean }) {
  const { cluster, isReadOnly } = props;
  const [started, setStarted] = useState<Started>();
  useEffect(() => follow<Started>("operation", setStarted, () => setStarted(undefined)), []);
  if (isReadOnly) {
    return (
      <>
        <h1>Operations</h1>
        <p>The console was started with --read-only, so it cannot change the cluster or make backups.</p>
      </>
    );
  }
  return (
    <>
      <h1>Operations</h1>
      <div aria-live="polite">{started?.name && <Progress name={started.name} started={started} />}</div>
      <div class="columns operations">
        <Operation name="rebalance" text="Moves slots until all shards have the same share. Clients are not interrupted.">
          <label>
            The same share of
            <select name="by">
              <option value="slots">slots</option>
              <option value="keys">keys</option>
              <option value="bytes">bytes</option>
              <option value="load">keys, bytes and CPU time</option>
            </select>
          </label>
        </Operation>
        <Operation name="add" text="The node must be running and empty, with cluster-enabled yes.">
          <label>
            Address
            <input name="node" required placeholder="host:port" size={16} autocomplete="off" />
          </label>
          <label>
            As
            <select name="replicaOf">
              <option value="">a new shard</option>
              {cluster.shards.map((shard) => (
                <option key={shard.id} value={shard.master}>
                  a replica in {shard.name}
                </option>
              ))}
            </select>
          </label>
        </Operation>
        <Operation name="remove" text="A master hands over to a replica first, or gives its slots to the other shards.">
          <label>
            Node
            <select name="node" required>
              <option value="">choose one</option>
              <NodeOptions cluster={cluster} />
            </select>
          </label>
        </Operation>
        <Operation name="backup" text="Copies all data, as of one point in time, to the machine of the console." />
      </div>
      <p class="quiet">
        For a failover, choose Make master in the <a href="#overview">overview</a>.
      </p>
    </>
  );
}

function Progress(props: { name: Name; started: Started }) {
  const { user, at, running, output, failure } = props.started;
  return (
    <section class={running ? "health unknown" : failure ? "health bad" : "health good"}>
      <h2 aria-busy={running}>
        {TITLES[props.name]}: {running ? "running" : failure ? "failed" : "done"}
      </h2>
      <p class="quiet">
        Started by {user}, {moment(at)}.{running && " It continues if you close this page."}
      </p>
      <p class="key">{output}</p>
      <Failure text={failure} />
    </section>
  );
}

/** A form whose fields become the request. Shows the plan, and starts the operation after a confirmation. */
function Operation(props: { name: Name; text: string; children?: ComponentChildren }) {
  const title = TITLES[props.name];
  const [planned, setPlanned] = useState<{ plan: string; by?: string }>();
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");

  async function send<T>(path: string, request: object): Promise<T | undefined> {
    setPlanned(undefined);
    setFailure("");
    setBusy(true);
    try {
      return await post<T>(path, request);
    } catch (error) {
      setFailure((error as Error).message);
      return undefined;
    } finally {
      setBusy(false);
    }
  }

  async function plan(form: HTMLFormElement) {
    const request = { operation: props.name, ...Object.fromEntries(new FormData(form)) };
    const answer = await send<{ plan: string }>("plan", request);
    setPlanned(answer && { ...request, ...answer });
  }

  return (
    <section>
      <h2>{title}</h2>
      <p class="quiet">{props.text}</p>
      <form
        class="toolbar"
        aria-label={title}
        onSubmit={(event) => {
          event.preventDefault();
          plan(event.currentTarget);
        }}
      >
        {props.children}
        <button type="submit" aria-busy={isBusy}>
          Show plan
        </button>
      </form>
      <Failure text={failure} />
      {planned && (
        <Confirmation
          title={`${title}: the plan`}
          action="Start"
          onConfirm={() => send("operate", planned)}
          onCancel={() => setPlanned(undefined)}
        >
          <p class="key">{planned.plan}</p>
          {planned.by && planned.by !== "slots" && (
            <p class="quiet">The plan is made again at the start, with the load at that time.</p>
          )}
        </Confirmation>
      )}
    </section>
  );
}
