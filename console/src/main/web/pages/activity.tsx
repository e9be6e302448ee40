import { useEffect, useState } from "preact/hooks";
import { follow, query } from "../api";
import { Chart, type Line } from "../chart";
import type { Cluster } from "../cluster";
import { bytes, count, figure, microseconds } from "../format";
import { Failure, Table } from "../parts";

interface Command {
  command: string;
  calls: number;
  microseconds: number;
}

/** An array for each metric, with the times in seconds. */
type Samples = Record<string, (number | null)[]>;

const SECONDS = { recent: 900, day: 24 * 3600 };
type Range = keyof typeof SECONDS;

const CHARTS: { title: string; metrics: Record<string, string>; unit: (value: number) => string }[] = [
  { title: "Commands per second", metrics: { operations: "commands" }, unit: figure },
  {
    title: "Time of commands on the slowest node",
    metrics: { p50: "median", p99: "99 %", p999: "99.9 %" },
    unit: microseconds,
  },
  { title: "Memory", metrics: { memory: "used" }, unit: bytes },
  { title: "Network per second", metrics: { network_in: "in", network_out: "out" }, unit: bytes },
  { title: "Clients", metrics: { clients: "connected" }, unit: count },
  { title: "Keys removed per second", metrics: { expirations: "expired", evictions: "evicted" }, unit: figure },
  { title: "Processor", metrics: { processor: "used" }, unit: (value) => `${Math.round(value)} %` },
];

function times(samples: Samples): number[] {
  return (samples["time"] ?? []) as number[];
}

/** Adds new samples, and removes those that are too old for the chart. */
function joined(old: Samples, added: Samples, range: Range): Samples {
  const last = times(added).at(-1) ?? times(old).at(-1) ?? 0;
  const all = [...times(old), ...times(added)];
  const first = all.findIndex((time) => time > last - SECONDS[range]);
  return Object.fromEntries(
    Object.keys(added).map((metric) => [metric, [...(old[metric] ?? []), ...(added[metric] ?? [])].slice(first)]),
  );
}

export function Activity(props: { cluster: Cluster }) {
  const { cluster } = props;
  const [of, setOf] = useState("");
  const [range, setRange] = useState<Range>("recent");
  const [samples, setSamples] = useState<Samples>({});
  const [commands, setCommands] = useState<Command[]>([]);
  const [failure, setFailure] = useState("");

  useEffect(() => {
    setSamples({});
    return follow<Samples & { commands: Command[] }>(
      `activity?${query({ of, range })}`,
      ({ commands: slowest, ...added }) => {
        setCommands(slowest as Command[]);
        if (added["time"]?.length) {
          setSamples((old) => joined(old, added, range));
        }
      },
      setFailure,
      () => {
        setFailure("");
        setSamples({}); // a new connection sends all samples again
      },
    );
  }, [of, range]);

  return (
    <>
      <div class="toolbar">
        <h1>Activity</h1>
        <label>
          Of
          <select value={of} onChange={(event) => setOf(event.currentTarget.value)}>
            <option value="">the whole cluster</option>
            {cluster.shards.map((shard) => (
              <optgroup key={shard.id} label={shard.name}>
                <option value={shard.name}>{shard.name}</option>
                {[shard.master, ...shard.replicas].map((node) => (
                  <option key={node} value={node}>
                    {node} ({node === shard.master ? "master" : "replica"})
                  </option>
                ))}
              </optgroup>
            ))}
          </select>
        </label>
        <label>
          Time
          <select value={range} onChange={(event) => setRange(event.currentTarget.value as Range)}>
            <option value="recent">15 minutes</option>
            <option value="day">24 hours</option>
          </select>
        </label>
      </div>
      <Failure text={failure} />
      <div class="charts">
        {CHARTS.map(({ title, metrics, unit }) => {
          const lines: Line[] = Object.entries(metrics).map(([metric, name]) => ({
            name,
            values: samples[metric] ?? [],
          }));
          return <Chart key={title} title={title} times={times(samples)} lines={lines} unit={unit} />;
        })}
        <section class="chart">
          <Table
            caption="Commands that take most time"
            empty="No commands in the last 10 seconds."
            rows={commands}
            columns={[
              { name: "Command", cell: (row) => <code>{row.command.toUpperCase()}</code> },
              { name: "Calls/s", cell: (row) => figure(row.calls), isNumber: true },
              { name: "Time per call", cell: (row) => microseconds(row.microseconds / row.calls), isNumber: true },
              { name: "Busy (% of one thread)", cell: (row) => `${(row.microseconds / 1e4).toFixed(1)} %`, isNumber: true },
            ]}
          />
        </section>
      </div>
    </>
  );
}
