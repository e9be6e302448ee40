import { useEffect, useRef, useState } from "preact/hooks";

export interface User {
  user: string;
  token: string;
  readOnly: boolean;
}

/** The rows that the nodes have reported, and the nodes that did not answer. */
export interface Report<T> {
  rows: T[];
  silent: string[];
}

/** An answer of the console with a status other than 200. */
export class Refusal extends Error {
  constructor(
    readonly status: number,
    message: string,
  ) {
    super(message);
  }
}

let token = "";

async function call<T>(path: string, init?: RequestInit): Promise<T> {
  let response: Response;
  try {
    response = await fetch(`api/${path}`, init);
  } catch {
    throw new Refusal(0, "The console does not answer. Is cluster-cli console still running?");
  }
  const body = await response.json();
  if (!response.ok) {
    throw new Refusal(response.status, body.error);
  }
  return body as T;
}

export function query(values: Record<string, string | undefined>): string {
  const given = Object.entries(values).filter((entry): entry is [string, string] => entry[1] !== undefined);
  return new URLSearchParams(given).toString();
}

export function get<T>(path: string, values: Record<string, string | undefined> = {}): Promise<T> {
  return call<T>(`${path}?${query(values)}`);
}

export function post<T>(path: string, body: object = {}): Promise<T> {
  return call<T>(path, {
    method: "POST",
    headers: { "Content-Type": "application/json", "X-Token": token },
    body: JSON.stringify(body),
  });
}

/** The user who is logged in; null if there is none. */
export async function currentUser(): Promise<User | null> {
  const user = await get<Partial<User>>("session");
  token = user.token ?? "";
  return user.token ? (user as User) : null;
}

/** The session of a page that nobody looks at is kept by a request in this time. */
const HIDDEN_MS = 60_000;

/**
 * Follows a stream of events until the returned function is called. The browser connects again after an interruption.
 * A hidden page closes its stream, because a browser opens only 6 connections to a host.
 */
export function follow<T>(
  path: string,
  onEvent: (event: T) => void,
  onFailure: (message: string) => void,
  onConnect: () => void = () => {},
  isPausable = true,
): () => void {
  let source: EventSource | undefined;
  let timer = 0;
  function open() {
    source = new EventSource(`api/${path}`);
    source.onopen = onConnect;
    source.onmessage = (event) => onEvent(JSON.parse(event.data));
    source.onerror = () => onFailure("No connection to the console. Is cluster-cli console still running?");
    source.addEventListener("failure", (event) => {
      close();
      onFailure(JSON.parse((event as MessageEvent).data).error);
    });
  }
  function pause() {
    clearInterval(timer);
    source?.close();
    if (document.hidden) {
      timer = setInterval(() => get("session").catch(() => {}), HIDDEN_MS);
    } else {
      open();
    }
  }
  function close() {
    clearInterval(timer);
    source?.close();
    document.removeEventListener("visibilitychange", pause);
  }
  if (isPausable) {
    document.addEventListener("visibilitychange", pause);
  }
  open();
  return close;
}

/** A stream that the user starts, and that ends with an event that is `done`, with `stop`, or with the page. */
export function useSearch<T extends { done?: boolean }>(onEvent: (event: T) => void) {
  const [isBusy, setBusy] = useState(false);
  const [failure, setFailure] = useState("");
  const close = useRef(() => {});
  useEffect(() => () => close.current(), []);

  function stop() {
    close.current();
    setBusy(false);
  }

  function start(path: string) {
    close.current();
    setBusy(true);
    setFailure("");
    close.current = follow<T>(
      path,
      (event) => {
        onEvent(event);
        if (event.done) {
          stop();
        }
      },
      (message) => {
        stop();
        setFailure(message);
      },
      undefined,
      false, // a new connection would begin again
    );
  }
  return { isBusy, failure, start, stop };
}

/** The result of a request, and a function that repeats it. */
export function useAnswer<T>(
  path: string,
  values: Record<string, string> = {},
): { answer?: T; error?: string; reload: () => void } {
  const [state, setState] = useState<{ answer?: T; error?: string }>({});
  const [round, setRound] = useState(0);
  useEffect(() => {
    let isCurrent = true;
    get<T>(path, values).then(
      (answer) => isCurrent && setState({ answer }),
      (error: Error) => isCurrent && setState({ error: error.message }),
    );
    return () => {
      isCurrent = false;
    };
  }, [path, query(values), round]);
  return { ...state, reload: () => setRound(round + 1) };
}
