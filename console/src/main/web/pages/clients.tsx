import { useAnswer, type Report } from "../api";
import { bytes, count, duration, figure, microseconds, moment, shown } from "../format";
import { Failure, Silent, Table, type Column } from "../parts";

/** It has one of the amounts. */
interface Command {
  node: string;
  time: number;
  microseconds?: number;
  requestBytes?: number;
  replyBytes?: number;
  command: string;
  client: string;
  clientName: string;
}

/** All connections with the same host, name and user. Rates are per second. */
interface Client {
  node: string;
  address: string;
  name: string;
  user: string;
  connections: number;
  commands: number;
  bytesIn: number;
  bytesOut: number;
  memory: number;
  channels: number;
  command: string;
  idleSeconds: number;
}

interface Commands {
  entries: Command[];
  silent: string[];
}

/** The patterns of a node are one row without a channel. */
interface Subscription {
  node: string;
  kind: string;
  channel?: string;
  subscribers: number;
}

/** An entry of ACL LOG. */
interface Denial {
  node: string;
  count: number;
  reason: string;
  object: string;
  username: string;
  "client-info": string;
  "timestamp-last-updated": number;
}

const WHO: Column<Command>[] = [
  { name: "Command", cell: (row) => <span class="key">{row.command}</span> },
  { name: "Client", cell: (row) => row.clientName || row.client },
  { name: "Node", cell: (row) => row.node },
];
const WHEN: Column<Command> = { name: "Time", cell: (row) => moment(row.time * 1000) };

export function Clients() {
  const slow = useAnswer<Commands>("slow-commands");
  const large = useAnswer<Commands>("large-commands");
  const clients = useAnswer<{ clients: Client[]; total: number }>("clients");
  const subscriptions = useAnswer<Report<Subscription>>("subscriptions");
  const denials = useAnswer<Report<Denial>>("acl-log");
  return (
    <>
      <div class="toolbar">
        <h1>Clients, subscriptions, slow log and failed logins</h1>
        <button
          type="button"
          class="secondary"
          onClick={() => [clients, subscriptions, slow, large, denials].forEach((part) => part.reload())}
        >
          Refresh
        </button>
      </div>
      <section>
        <h2>Clients{clients.answer ? ` (${count(clients.answer.total)})` : ""}</h2>
        <Failure text={clients.error} />
        {!clients.answer && !clients.error && <p aria-busy="true">Watching the clients for a second</p>}
        {clients.answer && (
          <>
            <p class="quiet">
              A row has all connections with the same host, name and user. On the command line, <code>CLIENT LIST</code>{" "}
              shows single connections, and <code>CLIENT KILL</code> closes them.
            </p>
            <Table
              caption="Clients by connections"
              empty="None."
              rows={clients.answer.clients}
              columns={[
                { name: "Client", cell: (row) => row.address },
                { name: "Name", cell: (row) => row.name || "–" },
                { name: "User", cell: (row) => row.user },
                { name: "Node", cell: (row) => row.node },
                { name: "Connections", cell: (row) => count(row.connections), isNumber: true },
                { name: "Commands/s", cell: (row) => figure(row.commands), isNumber: true },
                { name: "In/s", cell: (row) => bytes(row.bytesIn), isNumber: true },
                { name: "Out/s", cell: (row) => bytes(row.bytesOut), isNumber: true },
                { name: "Memory", cell: (row) => bytes(row.memory), isNumber: true },
                { name: "Channels", cell: (row) => count(row.channels), isNumber: true },
                { name: "Last command", cell: (row) => <code>{row.command.toUpperCase()}</code> },
                { name: "Idle", cell: (row) => duration(row.idleSeconds), isNumber: true },
              ]}
            />
          </>
        )}
      </section>
      <section>
        <h2>Subscriptions</h2>
        <Failure text={subscriptions.error} />
        {subscriptions.answer && (
          <Table
            caption="The channels with the most subscribers"
            empty="None."
            rows={subscriptions.answer.rows}
            columns={[
              { name: "Channel", cell: (row) => <span class="key">{row.channel ?? "–"}</span> },
              { name: "Kind", cell: (row) => row.kind },
              { name: "Node", cell: (row) => row.node },
              { name: "Subscriptions", cell: (row) => count(row.subscribers), isNumber: true },
            ]}
          />
        )}
      </section>
      <section>
        <h2>Refused logins and commands (ACL log)</h2>
        <Failure text={denials.error} />
        {denials.answer && (
          <Table
            caption="The latest entries of the ACL log of all nodes"
            empty="None."
            rows={denials.answer.rows}
            columns={[
              { name: "Time", cell: (row) => moment(row["timestamp-last-updated"]) },
              { name: "User", cell: (row) => <span class="key">{row.username}</span> },
              {
                name: "Refused",
                cell: (row) => <span class="key">{row.reason === "auth" ? "login" : `${row.reason} ${row.object}`}</span>,
              },
              { name: "Client", cell: (row) => /\baddr=(\S+)/.exec(row["client-info"])?.[1] },
              { name: "Node", cell: (row) => row.node },
              { name: "Times", cell: (row) => count(row.count), isNumber: true },
            ]}
          />
        )}
      </section>
      <section>
        <h2>Slow commands</h2>
        <Failure text={slow.error} />
        <Silent nodes={slow.answer?.silent} />
        {slow.answer && (
          <Table
            caption="The latest slow commands of all nodes"
            empty="None. The directive slowlog-log-slower-than says what is slow."
            rows={slow.answer.entries}
            columns={[
              WHEN,
              { name: "Took", cell: (row) => shown(row.microseconds, microseconds), isNumber: true },
              ...WHO,
            ]}
          />
        )}
      </section>
      <section>
        <h2>Large requests and replies</h2>
        <Failure text={large.error} />
        {large.answer && (
          <Table
            caption="The latest large commands of all nodes"
            empty="None. The directives commandlog-request-larger-than and commandlog-reply-larger-than say what is large."
            rows={large.answer.entries}
            columns={[
              WHEN,
              { name: "Request", cell: (row) => shown(row.requestBytes, bytes), isNumber: true },
              { name: "Reply", cell: (row) => shown(row.replyBytes, bytes), isNumber: true },
              ...WHO,
            ]}
          />
        )}
      </section>
    </>
  );
}
