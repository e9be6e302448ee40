import { useState } from "preact/hooks";
import { Confirmation, Table, type Column } from "../parts";

export interface Cell {
  text: string;
  /** Missing if the element is too long to be shown and changed. */
  id?: string;
  /** Whether the text is in quotes, with escapes. */
  quoted?: boolean;
}

/** The columns of each type, the one that can be changed, and the fields of a new element if they differ. */
const TYPES: Record<string, { columns: string[]; changed?: number; added?: string[] }> = {
  hash: { columns: ["Field", "Value"], changed: 1 },
  list: { columns: ["Element"], changed: 0 },
  set: { columns: ["Member"], changed: 0 },
  zset: { columns: ["Member", "Score"], changed: 1 },
  stream: { columns: ["ID", "Fields"], added: ["Field", "Value"] },
};

const QUESTIONS = {
  add: { title: "Add this element?", action: "Add" },
  replace: { title: "Change this element?", action: "Save" },
  delete: { title: "Delete this element?", action: "Delete" },
};

interface Edit {
  kind: keyof typeof QUESTIONS;
  index?: number;
  values: Cell[];
}

/** The elements of a collection, from its beginning. Each change is confirmed in a dialog. */
export function Elements(props: {
  name: string;
  type: string;
  rows: Cell[][];
  isReadOnly: boolean;
  onChange: (request: { change: string }) => void;
}) {
  const { type, rows, isReadOnly } = props;
  const { columns, changed, added = columns } = TYPES[type] ?? { columns: [] };
  const [edit, setEdit] = useState<Edit>();

  function confirm({ kind, index, values }: Edit) {
    setEdit(undefined);
    const request = { change: `${kind}-element`, type, index, values, old: values.map((cell) => cell.id) };
    props.onChange(request);
  }

  function set(column: number, change: Partial<Cell>) {
    setEdit((old) => old && { ...old, values: old.values.map((cell, at) => (at === column ? { ...cell, ...change } : cell)) });
  }

  const changes: Column<Cell[]> = {
    name: "Change",
    cell: (row) => (
      <>
        {changed !== undefined && row.every((cell) => cell.id !== undefined) && (
          <button type="button" class="plain" onClick={() => setEdit({ kind: "replace", index: rows.indexOf(row), values: row })}>
            Edit
          </button>
        )}
        {row[0]?.id !== undefined && (
          <button type="button" class="plain" onClick={() => setEdit({ kind: "delete", index: rows.indexOf(row), values: row })}>
            Delete
          </button>
        )}
      </>
    ),
  };
  return (
    <>
      {!isReadOnly && (
        <button type="button" class="plain" onClick={() => setEdit({ kind: "add", values: added.map(() => ({ text: "" })) })}>
          Add an element
        </button>
      )}
      <Table
        caption="Elements"
        empty="None."
        rows={rows}
        columns={[
          ...columns.map((name, index) => ({ name, cell: (row: Cell[]) => <span class="key">{row[index]?.text}</span> })),
          ...(isReadOnly ? [] : [changes]),
        ]}
      />
      {edit && (
        <Confirmation {...QUESTIONS[edit.kind]} onConfirm={() => confirm(edit)} onCancel={() => setEdit(undefined)}>
          <p>
            Key: <span class="key">{props.name}</span>
          </p>
          {edit.values.map((cell, column) => {
            const name = (edit.kind === "add" ? added : columns)[column] ?? "";
            return edit.kind === "add" || (edit.kind === "replace" && column === changed) ? (
              <Field key={name} name={name} cell={cell} onChange={(change) => set(column, change)} />
            ) : (
              <p key={name}>
                {name}: <span class="key">{cell.text}</span>
              </p>
            );
          })}
        </Confirmation>
      )}
    </>
  );
}

function Field(props: { name: string; cell: Cell; onChange: (change: Partial<Cell>) => void }) {
  const { name, cell, onChange } = props;
  return (
    <>
      <label>
        {name}
        <textarea name={name} rows={2} value={cell.text} onInput={(event) => onChange({ text: event.currentTarget.value })} />
      </label>
      {name !== "Score" && (
        <label class="quiet">
          <input type="checkbox" checked={cell.quoted} onChange={(event) => onChange({ quoted: event.currentTarget.checked })} />
          {name} is binary: in quotes, such as <code>"a\x00b"</code>
        </label>
      )}
    </>
  );
}
