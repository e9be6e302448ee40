import { useState } from "preact/hooks";
import { post } from "../api";
import { SLOTS, type Cluster, type Finding, type Node } from "../cluster";
import { bytes, count, duration, figure, microseconds, moment, shown } from "../format";
import { Confirmation, Failure, Table, type Column } from "../parts";

/** The number of shard colours in style.css. */
const COLOURS = 8;

/** @param staleSince when the state arrived, if no newer one follows */
export function Overview(props: { cluster: Cluster; staleSince?: number; isReadOnly: boolean }) {
  const { cluster, staleSince, isReadOnly } = props;
  return (
    <>
      {staleSince === undefined ? <Health cluster={cluster} /> : <Stale since={staleSince} />}
      <Slots cluster={cluster} />
      <Nodes cluster={cluster} isStale={staleSince !== undefined} isReadOnly={isReadOnly} />
      <section>
        <h2>Failovers since the console started ({moment(cluster.since)})</h2>
        <Table
          caption="Failovers"
          empty="None."
          rows={cluster.failovers}
          columns={[
            { name: "Time", cell: (row) => moment(row.at) },
            { name: "Shard", cell: (row) => row.shard },
            { name: "Master before", cell: (row) => row.from },
            { name: "Master now", cell: (row) => row.to },
            {
              name: "Without a master",
              cell: (row) => `under ${duration(Math.floor(row.withoutMasterMs / 1000) + 1)}`,
              isNumber: true,
            },
            {
              name: "Writes lost",
              cell: (row) => (row.undoneBytes === undefined ? "unknown until it is back" : bytes(row.undoneBytes)),
              isNumber: true,
            },
          ]}
        />
      </section>
    </>
  );
}

function Stale(props: { since: number }) {
  return (
    <section class="health unknown">
      <h1 aria-live="polite">No news since {moment(props.since)}</h1>
      <p class="quiet">What is shown below may have changed.</p>
    </section>
  );
}

function Health(props: { cluster: Cluster }) {
  const { keys, nodes, checking } = props.cluster;
  const findings = props.cluster.findings ?? [];
  const isChecked = props.cluster.findings !== undefined;
  const problems = findings.filter((finding) => finding.kind === "PROBLEM");
  const warnings = findings.filter((finding) => finding.kind === "WARNING");
  const well = findings.filter((finding) => finding.kind === "WELL");
  /** Unknown if one of the nodes is too slow to answer. */
  const all = (metric: string, combined: (values: number[]) => number) => {
    const values = nodes.map((node) => node.activity[metric]).filter((value) => value !== null);
    return values.length < nodes.length ? null : combined(values.map((value) => value ?? 0));
  };
  const sum = (metric: string) => all(metric, (values) => values.reduce((total, value) => total + value, 0));
  const isKnown = isChecked && (!checking || problems.length > 0);
  return (
    <section class={!isKnown ? "health unknown" : problems.length > 0 ? "health bad" : "health good"}>
      <div class="headline">
        <h1 aria-live="polite">{isKnown ? title(problems.length, warnings.length) : "Checking the cluster"}</h1>
        <dl class="figures">
          <Figure name="Commands" value={shown(sum("operations"), (value) => `${figure(value)}/s`)} />
          <Figure name="p99 of the slowest node" value={shown(all("p99", (values) => Math.max(0, ...values)), microseconds)} />
          <Figure name="Keys" value={count(keys)} />
          <Figure name="Memory, with replicas" value={shown(sum("memory"), bytes)} />
          <Figure name="Clients" value={shown(sum("clients"), count)} />
        </dl>
      </div>
      <div aria-live="polite">
        {problems.length + warnings.length > 0 && (
          <ul class="findings">
            {[...problems, ...warnings].map((finding) => (
              <FindingLine key={finding.text} finding={finding} />
            ))}
          </ul>
        )}
      </div>
      {isKnown && checking && <p class="quiet">The cluster has changed. Checking it again.</p>}
      <details>
        <summary>{isChecked ? `${well.length} checks passed` : "No result yet"}</summary>
        <ul class="findings">
          {well.map((finding) => (
            <FindingLine key={finding.text} finding={finding} />
          ))}
        </ul>
      </details>
    </section>
  );
}

function title(problems: number, warnings: number): string {
  const counted = (count: number, name: string) => `${count} ${name}${count === 1 ? "" : "s"}`;
  return problems > 0
    ? counted(problems, "problem")
    : warnings > 0 ? `The cluster is healthy, ${counted(warnings, "warning")}` : "The cluster is healthy";
}

function Figure(props: { name: string; value: string }) {
  return (
    <div>
      <dt>{props.name}</dt>
      <dd>{props.value}</dd>
    </div>
  );
}

function FindingLine(props: { finding: Finding }) {
  const { kind, text, remedy } = props.finding;
  const [advice, command] = remedy.split(/(?=cluster-cli )/);
  return (
    <li class={kind.toLowerCase()}>
      {text.charAt(0).toUpperCase() + text.slice(1)}
      {remedy && (
        <span class="remedy">
          {advice}
          {command && <code>{command}</code>}
        </span>
      )}
    </li>
  );
}

/** All slots in order, in the colours of their shards. Those that nobody can write are hatched. */
function Slots(props: { cluster: Cluster }) {
  const { shards, nodes } = props.cluster;
  const written = new Set(nodes.filter((node) => node.state.startsWith("leads")).map((node) => node.shard));
  const isWritten = (shard: number | undefined) => shard !== undefined && written.has(shards[shard]?.name ?? "");
  const parts: { shard?: number; first: number; last: number }[] = [];
  let next = 0;
  const ranges = shards
    .flatMap((shard, index) => shard.ranges.map(([first, last]) => ({ shard: index, first, last })))
    .sort((one, other) => one.first - other.first);
  for (const range of ranges) {
    if (range.first > next) {
      parts.push({ first: next, last: range.first - 1 });
    }
    parts.push(range);
    next = range.last + 1;
  }
  if (next < SLOTS) {
    parts.push({ first: next, last: SLOTS - 1 });
  }
  const name = (part: { shard?: number; first: number; last: number }) =>
    `${part.shard === undefined ? "No shard" : shards[part.shard]?.name}: slots ${part.first}–${part.last}${
      part.shard === undefined || isWritten(part.shard) ? "" : ", without a master"
    }`;
  return (
    <section>
      <h2>Slots</h2>
      <div class="slots" role="img" aria-label={parts.map(name).join("; ")}>
        {parts.map((part) => (
          <span
            key={part.first}
            class={isWritten(part.shard) ? `shard-${(part.shard ?? 0) % COLOURS}` : "none"}
            style={{ flexGrow: part.last - part.first + 1 }}
            title={name(part)}
          />
        ))}
      </div>
      <div class="scale" aria-hidden="true">
        <span>0</span>
        <span>4096</span>
        <span>8192</span>
        <span>12288</span>
        <span>16383</span>
      </div>
    </section>
  );
}

function Nodes(props: { cluster: Cluster; isStale: boolean; isReadOnly: boolean }) {
  const { cluster, isStale, isReadOnly } = props;
  const [promoted, setPromoted] = useState<Node>();
  const [error, setError] = useState("");
  const order = new Map(cluster.shards.map((shard, index) => [shard.name, index]));
  const rows = [...cluster.nodes].sort(
    (one, other) =>
      (order.get(one.shard) ?? SLOTS) - (order.get(other.shard) ?? SLOTS) || one.role.localeCompare(other.role),
  );

  async function promote(node: Node) {
    setPromoted(undefined);
    setError("");
    try {
      await post("failover", { node: node.address });
    } catch (refusal) {
      setError((refusal as Error).message);
    }
  }

  const action: Column<Node> = {
    name: "Action",
    cell: (node) =>
      !isStale &&
      node.role === "replica" &&
      node.ok && (
        <button type="button" class="plain" onClick={() => setPromoted(node)}>
          Make master
        </button>
      ),
  };
  return (
    <section>
      <h2>Shards and nodes</h2>
      <Failure text={error} />
      <Table
        caption="Nodes"
        empty="There are no nodes."
        rows={rows}
        columns={[
          {
            name: "Shard",
            cell: (node) => (
              <>
                <span class={`dot shard-${(order.get(node.shard) ?? 0) % COLOURS}`} /> {node.shard}
              </>
            ),
          },
          { name: "Node", cell: (node) => node.address },
          { name: "Role", cell: (node) => (node.role === "master" ? <strong>master</strong> : "replica") },
          {
            name: "State",
            cell: (node) =>
              isStale ? "unknown" : <span class={!node.ok ? "not-ok" : node.late ? "late" : "ok"}>{state(node)}</span>,
          },
          { name: "Keys", cell: (node) => (node.keys === undefined ? "–" : count(node.keys)), isNumber: true },
          { name: "Commands/s", cell: (node) => used(node, "operations", figure), isNumber: true },
          { name: "Memory", cell: memory, isNumber: true },
          { name: "Processor", cell: (node) => used(node, "processor", (percent) => `${percent} %`), isNumber: true },
          ...(isReadOnly ? [] : [action]),
        ]}
      />
      <p class="quiet">Sentinels: {cluster.sentinels.join(", ")}</p>
      {promoted && (
        <Confirmation
          title={`Make ${promoted.address} the master?`}
          action="Make master"
          onConfirm={() => promote(promoted)}
          onCancel={() => setPromoted(undefined)}
        >
          <p>
            The master of {promoted.shard} hands over to this replica and then follows it. Writes wait for some
            milliseconds, and none are lost.
          </p>
        </Confirmation>
      )}
    </section>
  );
}

/** A figure of a node; unknown if the node does not answer. */
function used(node: Node, metric: string, unit: (value: number) => string): string {
  return shown(node.state.startsWith("no answer") ? null : node.activity[metric], unit);
}

function memory(node: Node): string {
  const limit = node.activity["memory_limit"];
  return used(node, "memory", bytes) + (limit ? ` of ${bytes(limit)}` : "");
}

function state(node: Node): string {
  switch (node.state) {
    case "leads":
      return "serves writes";
    case "follows":
      return node.lag ? `${bytes(node.lag)} behind` : "up to date";
    default:
      return node.state;
  }
}
