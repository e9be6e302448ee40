import { useLayoutEffect, useRef, useState } from "preact/hooks";
import { post, useAnswer } from "../api";
import type { Cluster } from "../cluster";
import { Confirmation, NodeOptions } from "../parts";

interface Docs {
  name: string;
  syntax: string;
  summary: string;
  complexity: string;
}

/** It has either a reply or a warning. */
interface Answer {
  node?: string;
  reply?: string;
  failed?: boolean;
  cut?: boolean;
  warning?: string;
}

export interface Exchange extends Answer {
  line: string;
}

const EXCHANGES_MAX = 100;
const COMPLETIONS_MAX = 12;

/** The command that a line begins with; a subcommand if there is one. */
function commandOf(line: string, all: Docs[]): Docs | undefined {
  const typed = `${line.trim().toUpperCase().split(/\s+/, 2).join(" ")} `;
  return all.filter((docs) => typed.startsWith(`${docs.name} `)).sort((one, other) => other.name.length - one.name.length)[0];
}

/** What can replace the last word: the name of a command, of a subcommand or of an option. */
function completions(line: string, all: Docs[]): string[] {
  const before = line.trimStart().toUpperCase().split(/\s+/);
  const begun = before.pop() ?? "";
  const names = all
    .map((docs) => docs.name.split(" "))
    .filter((words) => words.length === before.length + 1 && before.every((word, index) => word === words[index]))
    .map((words) => words.at(-1) ?? "");
  const options = commandOf(before.join(" "), all)?.syntax.match(/\b[A-Z][A-Z_-]+\b/g) ?? [];
  const words = begun ? [...names, ...options] : before.length > 0 ? names : [];
  return [...new Set(words)].filter((word) => word.startsWith(begun)).sort();
}

/** The caller keeps the exchanges, so that they outlast a change of the page. They may contain passwords. */
export function CommandLine(props: {
  cluster: Cluster;
  exchanges: Exchange[];
  onChange: (change: (old: Exchange[]) => Exchange[]) => void;
}) {
  const { exchanges } = props;
  const all = useAnswer<{ commands: Docs[] }>("command-docs").answer?.commands ?? [];
  const [line, setLine] = useState("");
  const [node, setNode] = useState("");
  const [question, setQuestion] = useState<Exchange>();
  const [running, setRunning] = useState(0);
  /** How far the user has gone back in the history. */
  const back = useRef(0);
  const field = useRef<HTMLInputElement>(null);
  const log = useRef<HTMLDivElement>(null);
  useLayoutEffect(() => field.current?.focus(), [question]);
  useLayoutEffect(() => log.current?.scrollTo(0, log.current.scrollHeight), [exchanges]);

  async function run(sent: string, confirmed: boolean, target = node) {
    setQuestion(undefined);
    setRunning((count) => count + 1);
    const answer = await post<Answer>("command", { line: sent, node: target, confirmed }).catch(
      (error: Error): Answer => ({ reply: error.message, failed: true }),
    );
    setRunning((count) => count - 1);
    if (answer.warning) {
      setQuestion({ ...answer, line: sent });
    } else {
      props.onChange((old) => [...old, { ...answer, line: sent }].slice(-EXCHANGES_MAX));
    }
  }

  function complete(word: string) {
    setLine(`${line.replace(/\S*$/, "")}${word} `);
    field.current?.focus();
  }

  const offered = completions(line, all);
  function onKeyDown(event: KeyboardEvent) {
    // Tab leaves the field unless there is a word to complete.
    if (event.key === "Tab" && !event.shiftKey && offered[0] && /\S$/.test(line)) {
      event.preventDefault();
      complete(offered[0]);
    } else if (event.key === "ArrowUp" || event.key === "ArrowDown") {
      event.preventDefault();
      back.current = Math.max(0, Math.min(exchanges.length, back.current + (event.key === "ArrowUp" ? 1 : -1)));
      setLine(exchanges[exchanges.length - back.current]?.line ?? "");
    }
  }

  const docs = commandOf(line, all);
  return (
    <>
      <div class="toolbar">
        <h1>Command line</h1>
        <label>
          Send to
          <select value={node} onChange={(event) => setNode(event.currentTarget.value)}>
            <option value="">the master of the key</option>
            <NodeOptions cluster={props.cluster} />
          </select>
        </label>
      </div>
      <section>
        <div ref={log} class="exchanges" role="log" aria-label="Commands and replies" tabIndex={0}>
          {exchanges.length === 0 && (
            <p class="quiet">
              Type a command, such as <code>GET user:1</code> or <code>INFO memory</code>. Tab completes a word, and the
              arrow keys bring back earlier commands. A command without a key runs on one master only.
            </p>
          )}
          {exchanges.map((exchange, index) => (
            <div key={index}>
              <p class="key">
                <span class="quiet">{exchange.node}&gt;</span> <strong>{exchange.line}</strong>
              </p>
              <p class={exchange.failed ? "key not-ok" : "key"}>{exchange.reply}</p>
              {exchange.cut && <p class="late">The reply is longer. Only its beginning is shown.</p>}
            </div>
          ))}
        </div>
        <form
          class="prompt"
          onSubmit={(event) => {
            event.preventDefault();
            if (line.trim()) {
              run(line, false);
              setLine("");
              back.current = 0;
            }
          }}
        >
          <input
            ref={field}
            name="command"
            aria-label="Command"
            aria-describedby="command-help"
            autocomplete="off"
            autocapitalize="off"
            spellcheck={false}
            value={line}
            onInput={(event) => setLine(event.currentTarget.value)}
            onKeyDown={onKeyDown}
          />
          <button type="submit" aria-busy={running > 0}>
            Run
          </button>
        </form>
        <div id="command-help" class="help">
          <p>
            {offered.slice(0, COMPLETIONS_MAX).map((word) => (
              <button key={word} type="button" class="plain key" onClick={() => complete(word)}>
                {word}
              </button>
            ))}
            {offered.length > COMPLETIONS_MAX && <span class="quiet"> and {offered.length - COMPLETIONS_MAX} more</span>}
          </p>
          {docs && (
            <>
              <p class="key">
                <strong>{docs.name}</strong> {docs.syntax}
              </p>
              <p class="quiet">
                {docs.summary} {docs.complexity && `Complexity: ${docs.complexity}`}
              </p>
            </>
          )}
        </div>
      </section>
      {question && (
        <Confirmation
          title={`Run this on ${question.node}?`}
          action="Run"
          onConfirm={() => run(question.line, true, question.node)}
          onCancel={() => setQuestion(undefined)}
        >
          <p class="key">{question.line}</p>
          <p>{question.warning}</p>
        </Confirmation>
      )}
    </>
  );
}
