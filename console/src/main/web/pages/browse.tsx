import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { get, post } from "../api";
import { bytes, count, duration, expiry } from "../format";
import { Confirmation, Failure, Table } from "../parts";
import { Elements, type Cell } from "./elements";

interface Key {
  key: string;
  id: string;
  type: string;
  ttlMs: number;
  bytes: number;
}

interface Found {
  keys: Key[];
  cursor?: string;
  /** An estimate. */
  examined?: number;
}

interface Value extends Key {
  node: string;
  length?: number;
  text?: string;
  editable?: boolean;
  rows?: Cell[][];
  next?: string;
  groups?: Record<string, string>[];
  /** Group, ID, consumer, idle time in milliseconds, deliveries. */
  pending?: string[][];
}

/** The types whose elements can be found by name. */
const ELEMENT_NAMES: Record<string, string> = { hash: "field", set: "member", zset: "member" };

export function Browse(props: { isReadOnly: boolean }) {
  const [pattern, setPattern] = useState("");
  const [keys, setKeys] = useState<Key[]>([]);
  const [cursor, setCursor] = useState<string>();
  const [isBusy, setBusy] = useState(false);
  const [searched, setSearched] = useState("");
  const [examined, setExamined] = useState(0);
  const [failure, setFailure] = useState("");
  const latest = useRef(0);
  const [chosen, setChosen] = useState(sessionStorage.getItem("key") ?? "");
  useEffect(() => sessionStorage.removeItem("key"), []);

  /**
   * Asks until something was found or the search is over. Each request takes at most half a second. A new search ends
   * the last one.
   */
  async function search(wanted: string, from?: string) {
    const number = ++latest.current;
    setBusy(true);
    setFailure("");
    if (!from) {
      setSearched(wanted);
      setKeys([]);
      setCursor(undefined);
      setExamined(0);
    }
    try {
      let next = from;
      let found: Key[] = [];
      do {
        const part = await get<Found>("keys", { pattern: wanted, cursor: next });
        if (number !== latest.current) {
          return;
        }
        // The scan also returns the key that was found by its exact name.
        found = part.keys.filter((key) => !from || !keys.some((shown) => shown.id === key.id));
        next = part.cursor;
        setCursor(next);
        setExamined((old) => old + (part.examined ?? 0));
      } while (found.length === 0 && next);
      setKeys((old) => [...old, ...found]);
    } catch (error) {
      if (number !== latest.current) {
        return;
      }
      setFailure((error as Error).message);
    }
    setBusy(false);
  }

  function stop() {
    latest.current++;
    setBusy(false);
  }

  // An ordinary effect runs a frame later, and could replace a search that the user has started meanwhile.
  useLayoutEffect(() => {
    search("");
    return () => {
      latest.current++; // ends the search
    };
  }, []);

  return (
    <>
      <form
        class="toolbar"
        aria-label="Search for keys"
        onSubmit={(event) => {
          event.preventDefault();
          search(pattern);
        }}
      >
        <h1>Data</h1>
        <label>
          Keys that begin with (* is any text)
          <input
            type="search"
            value={pattern}
            placeholder="user: or *:2026:*"
            onInput={(event) => setPattern(event.currentTarget.value)}
          />
        </label>
        <button type="submit" aria-busy={isBusy}>
          Search
        </button>
        {isBusy && examined > 0 && (
          <>
            <button type="button" class="secondary" onClick={stop}>
              Stop
            </button>
            <span class="quiet">About {count(examined)} keys examined</span>
          </>
        )}
      </form>
      <Failure text={failure} />
      <div class={chosen ? "columns" : ""}>
        <section>
          <Table
            caption="Keys"
            empty={isBusy ? "Searching" : cursor ? "No key found so far." : "No key matches."}
            rows={keys}
            columns={[
              {
                name: "Key",
                cell: (row) => (
                  <button
                    type="button"
                    class="plain key"
                    aria-pressed={row.id === chosen}
                    onClick={() => setChosen(row.id)}
                  >
                    {row.key}
                  </button>
                ),
              },
              { name: "Type", cell: (row) => row.type },
              { name: "Expires", cell: (row) => expiry(row.ttlMs) },
              { name: "Memory", cell: (row) => bytes(row.bytes), isNumber: true },
            ]}
          />
          {cursor && (
            <button type="button" class="secondary" disabled={isBusy} onClick={() => search(searched, cursor)}>
              Search for more keys
            </button>
          )}
        </section>
        {chosen && (
          <KeyValue
            key={chosen}
            id={chosen}
            isReadOnly={props.isReadOnly}
            onDeleted={() => {
              setKeys(keys.filter((row) => row.id !== chosen));
              setChosen("");
            }}
          />
        )}
      </div>
    </>
  );
}

function KeyValue(props: { id: string; isReadOnly: boolean; onDeleted: () => void }) {
  const { id, isReadOnly } = props;
  const [value, setValue] = useState<Value>();
  const [text, setText] = useState("");
  const [wanted, setWanted] = useState("");
  const [question, setQuestion] = useState<"text" | "delete">();
  const [failure, setFailure] = useState("");

  async function load(from = "") {
    try {
      const part = await get<Value>("key", { id, from });
      setValue((old) => (from && old ? { ...part, rows: [...(old.rows ?? []), ...(part.rows ?? [])] } : part));
      setText(part.text ?? "");
      setFailure("");
    } catch (error) {
      setFailure((error as Error).message);
    }
  }
  useEffect(() => {
    load();
  }, [id]);

  /** Shows only the wanted element, or all elements again if the field is empty. */
  async function findElement() {
    if (!wanted) {
      return load();
    }
    try {
      const { rows } = await get<Value>("element", { id, name: wanted });
      setValue((old) => old && { ...old, rows, next: undefined });
      setFailure("");
    } catch (error) {
      setFailure((error as Error).message);
    }
  }

  async function change(body: object): Promise<boolean> {
    setQuestion(undefined);
    try {
      await post("change-key", { id, ...body });
      return true;
    } catch (error) {
      setFailure((error as Error).message);
      return false;
    }
  }

  async function save() {
    if (await change({ change: "text", text, old: value?.text })) {
      await load();
    }
  }

  async function changeElement(request: { change: string }) {
    if (await change(request)) {
      const wasLast = request.change === "delete-element" && value?.length === 1 && value.type !== "stream";
      setWanted("");
      await (wasLast ? props.onDeleted() : load());
    }
  }

  async function remove() {
    if (await change({ change: "delete" })) {
      props.onDeleted();
    }
  }

  if (!value) {
    return (
      <section>
        <Failure text={failure} />
      </section>
    );
  }
  const isEditable = !isReadOnly && value.editable;
  return (
    <section aria-label="Value">
      <h2 class="key">{value.key}</h2>
      <p class="quiet">
        {value.type}
        {value.length !== undefined && `, ${count(value.length)} ${value.type === "string" ? "byte" : "element"}`}
        {value.length !== undefined && value.length !== 1 && "s"},
        expires {expiry(value.ttlMs)}, on {value.node}
      </p>
      <Failure text={failure} />
      {value.text !== undefined && (
        <>
          <textarea
            aria-label="Text"
            rows={12}
            readOnly={!isEditable}
            value={text}
            onInput={(event) => setText(event.currentTarget.value)}
          />
          {!value.editable && value.length !== undefined && (
            <p class="quiet">Binary and long values cannot be changed here.</p>
          )}
        </>
      )}
      {ELEMENT_NAMES[value.type] && (
        <form
          class="toolbar"
          aria-label="Find an element"
          onSubmit={(event) => {
            event.preventDefault();
            findElement();
          }}
        >
          <label>
            Exact {ELEMENT_NAMES[value.type]}
            <input name="element" value={wanted} onInput={(event) => setWanted(event.currentTarget.value)} />
          </label>
          <button type="submit" class="secondary">
            Find
          </button>
        </form>
      )}
      {value.rows && (
        <Elements
          name={value.key}
          type={value.type}
          rows={value.rows}
          isReadOnly={isReadOnly}
          onChange={changeElement}
        />
      )}
      {value.next && (
        <button type="button" class="secondary" onClick={() => load(value.next)}>
          More elements
        </button>
      )}
      {value.groups && <Groups groups={value.groups} pending={value.pending ?? []} />}
      {!isReadOnly && (
        <div class="toolbar">
          {isEditable && (
            <button type="button" disabled={text === value.text} onClick={() => setQuestion("text")}>
              Save
            </button>
          )}
          <button type="button" class="secondary" onClick={() => setQuestion("delete")}>
            Delete key
          </button>
        </div>
      )}
      {question && (
        <Confirmation
          title={question === "text" ? "Save the new text?" : "Delete the key?"}
          action={question === "text" ? "Save" : "Delete"}
          onConfirm={question === "text" ? save : remove}
          onCancel={() => setQuestion(undefined)}
        >
          <p class="key">{value.key}</p>
        </Confirmation>
      )}
    </section>
  );
}

function Groups(props: { groups: Record<string, string>[]; pending: string[][] }) {
  return (
    <>
      <h3>Groups</h3>
      <Table
        caption="Groups"
        empty="No groups read this stream."
        rows={props.groups}
        columns={[
          { name: "Name", cell: (row) => <span class="key">{row["name"]}</span> },
          { name: "Consumers", cell: (row) => row["consumers"], isNumber: true },
          { name: "Pending", cell: (row) => row["pending"], isNumber: true },
          { name: "Not read yet", cell: (row) => row["lag"] ?? "–", isNumber: true },
        ]}
      />
      {props.pending.length > 0 && (
        <>
          <h3>Oldest pending entries</h3>
          <Table
            caption="Oldest pending entries"
            empty="None."
            rows={props.pending}
            columns={[
              { name: "Group", cell: (row) => <span class="key">{row[0]}</span> },
              { name: "ID", cell: (row) => row[1] },
              { name: "Consumer", cell: (row) => <span class="key">{row[2]}</span> },
              { name: "Idle", cell: (row) => duration(Number(row[3]) / 1000), isNumber: true },
              { name: "Deliveries", cell: (row) => row[4], isNumber: true },
            ]}
          />
        </>
      )}
    </>
  );
}
