import { useState } from "preact/hooks";
import { query, useSearch } from "../api";
import type { Cluster } from "../cluster";
import { time } from "../format";
import { Failure, NodeOptions, Silent, Table } from "../parts";

interface Command {
  time: number;
  node: string;
  client: string;
  command: string;
}

interface Sample {
  commands?: Command[];
  /** Whether commands were left out. */
  sampled?: boolean;
  silent?: string[];
  done?: boolean;
}

const KEPT_MAX = 2000;
const SHOWN_MAX = 200;

/** The console and the sentinels send these all the time. */
const ROUTINE = /^"(info|ping|auth|cluster" "slots)"/i;

export function Monitor(props: { cluster: Cluster }) {
  const [node, setNode] = useState("");
  const [seconds, setSeconds] = useState("30");
  const [filter, setFilter] = useState("");
  const [seen, setSeen] = useState<Sample>();
  const search = useSearch<Sample>((event) =>
    setSeen((old) => {
      const added = (event.commands ?? []).filter((row) => !ROUTINE.test(row.command));
      const commands = [...added, ...(old?.commands ?? [])].sort((one, other) => other.time - one.time);
      return { ...old, ...event, commands: commands.slice(0, KEPT_MAX) };
    }),
  );

  function start() {
    setSeen({});
    search.start(`monitor?${query({ node, seconds })}`);
  }

  const rows = (seen?.commands ?? []).filter((row) =>
    `${row.client} ${row.command}`.toLowerCase().includes(filter.toLowerCase()),
  );
  return (
    <>
      <div class="toolbar">
        <h1>Monitor</h1>
        <label>
          Of
          <select value={node} onChange={(event) => setNode(event.currentTarget.value)}>
            <option value="">all masters</option>
            <NodeOptions cluster={props.cluster} />
          </select>
        </label>
        <label>
          For
          <select value={seconds} onChange={(event) => setSeconds(event.currentTarget.value)}>
            <option value="5">5 seconds</option>
            <option value="30">30 seconds</option>
            <option value="60">1 minute</option>
          </select>
        </label>
        <button type="button" onClick={search.isBusy ? search.stop : start}>
          {search.isBusy ? "Stop" : "Watch commands"}
        </button>
        <label>
          Only those with
          <input type="search" value={filter} onInput={(event) => setFilter(event.currentTarget.value)} />
        </label>
      </div>
      <Failure text={search.failure} />
      <section>
        <Silent nodes={seen?.silent} />
        <p class="quiet">
          {seen?.sampled
            ? "The nodes run more commands than are shown: this is a sample of each second."
            : "Shows up to 200 commands a second while they run, without INFO, PING, AUTH and CLUSTER SLOTS."}
        </p>
        {seen && (
          <Table
            caption="The latest commands"
            empty={search.isBusy ? "Waiting for commands." : "No commands."}
            rows={rows.slice(0, SHOWN_MAX)}
            columns={[
              { name: "Time", cell: (row) => time(row.time * 1000) },
              { name: "Node", cell: (row) => row.node },
              { name: "Client", cell: (row) => row.client },
              { name: "Command", cell: (row) => <span class="key">{row.command}</span> },
            ]}
          />
        )}
      </section>
    </>
  );
}
