import type { ComponentChildren } from "preact";
import { useLayoutEffect, useRef } from "preact/hooks";
import type { Cluster } from "./cluster";

export interface Column<T> {
  name: string;
  cell: (row: T) => ComponentChildren;
  isNumber?: boolean;
}

/** A table with a caption, which screen readers need to name it. */
export function Table<T>(props: { caption: string; columns: Column<T>[]; rows: T[]; empty: string }) {
  const { caption, columns, rows, empty } = props;
  if (rows.length === 0) {
    return <p class="quiet">{empty}</p>;
  }
  return (
    <div class="scroll" role="group" aria-label={caption} tabIndex={0}>
      <table>
        <caption>{caption}</caption>
        <thead>
          <tr>
            {columns.map((column) => (
              <th key={column.name} scope="col" class={column.isNumber ? "number" : ""}>
                {column.name}
              </th>
            ))}
          </tr>
        </thead>
        <tbody>
          {rows.map((row, index) => (
            <tr key={index}>
              {columns.map((column) => (
                <td key={column.name} class={column.isNumber ? "number" : ""}>
                  {column.cell(row)}
                </td>
              ))}
            </tr>
          ))}
        </tbody>
      </table>
    </div>
  );
}

export function Failure(props: { text?: string }) {
  return props.text ? (
    <p role="alert" class="failure">
      {props.text}
    </p>
  ) : null;
}

/** Names the nodes without which a result is incomplete. */
export function Silent(props: { nodes: string[] | undefined }) {
  return props.nodes?.length ? (
    <p class="late" role="status">
      Incomplete, because these nodes do not answer: {props.nodes.join(", ")}
    </p>
  ) : null;
}

/** The options of a list in which the user chooses a node. */
export function NodeOptions(props: { cluster: Cluster }) {
  return (
    <>
      {props.cluster.shards.map((shard) => (
        <optgroup key={shard.id} label={shard.name}>
          {[shard.master, ...shard.replicas].map((node) => (
            <option key={node} value={node}>
              {node} ({node === shard.master ? "master" : "replica"})
            </option>
          ))}
        </optgroup>
      ))}
    </>
  );
}

/** Asks before a change. Escape cancels. */
export function Confirmation(props: {
  title: string;
  action: string;
  children: ComponentChildren;
  onConfirm: () => void;
  onCancel: () => void;
}) {
  const dialog = useRef<HTMLDialogElement>(null);
  useLayoutEffect(() => {
    const opener = document.activeElement as HTMLElement | null;
    dialog.current?.showModal();
    // A dialog that is removed, not closed, does not give the focus back by itself.
    return () => queueMicrotask(() => opener?.focus());
  }, []);
  return (
    <dialog ref={dialog} onClose={props.onCancel} aria-label={props.title}>
      <article>
        <h2>{props.title}</h2>
        {props.children}
        <footer>
          <button type="button" class="secondary" onClick={props.onCancel}>
            Cancel
          </button>
          <button type="button" onClick={props.onConfirm}>
            {props.action}
          </button>
        </footer>
      </article>
    </dialog>
  );
}
