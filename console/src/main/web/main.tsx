import "@picocss/pico/css/pico.min.css";
import "uplot/dist/uPlot.min.css";
import "./style.css";
import { render } from "preact";
import { useEffect, useLayoutEffect, useRef, useState } from "preact/hooks";
import { currentUser, follow, post, type User } from "./api";
import type { Cluster } from "./cluster";
import { Login } from "./login";
import { Failure } from "./parts";
import { Activity } from "./pages/activity";
import { Browse } from "./pages/browse";
import { Clients } from "./pages/clients";
import { CommandLine, type Exchange } from "./pages/command";
import { TopKeys, type Results } from "./pages/keys";
import { Monitor } from "./pages/monitor";
import { Operations } from "./pages/operations";
import { Overview } from "./pages/overview";
import { ThemeSwitch } from "./theme";

const PAGES = {
  overview: "Overview",
  activity: "Activity",
  keys: "Top keys",
  browse: "Data",
  clients: "Clients and logs",
  monitor: "Monitor",
  command: "Command line",
  operations: "Operations",
} as const;
type Page = keyof typeof PAGES;

/** The console sends the state every second; later if nodes do not answer. */
const SILENT_MS = 15_000;

function pageOfAddress(): Page {
  const name = location.hash.slice(1);
  return Object.hasOwn(PAGES, name) ? (name as Page) : "overview";
}

function App() {
  const [user, setUser] = useState<User | null>();
  const [failure, setFailure] = useState("");
  const [isLoggedOut, setLoggedOut] = useState(false);

  async function load() {
    try {
      setUser(await currentUser());
      setFailure("");
    } catch (error) {
      setUser(null);
      setFailure((error as Error).message);
    }
  }
  useEffect(() => {
    load();
  }, []);

  if (user === undefined) {
    return null;
  }
  return user ? (
    <Console
      user={user}
      onLogout={() => {
        setLoggedOut(true);
        setUser(null);
      }}
      onExpiry={() => setUser(null)}
    />
  ) : (
    <Login onLogin={load} failure={failure} isAutomatic={!isLoggedOut} />
  );
}

function Console(props: { user: User; onLogout: () => void; onExpiry: () => void }) {
  const { user } = props;
  const [page, setPage] = useState(pageOfAddress);
  const [cluster, setCluster] = useState<Cluster>();
  const [failure, setFailure] = useState("");
  const [exchanges, setExchanges] = useState<Exchange[]>([]);
  const [topKeys, setTopKeys] = useState<Results>({});
  const newsAt = useRef(0);
  const [isLate, setLate] = useState(false);

  useEffect(() => {
    const timer = setInterval(() => setLate(Date.now() - newsAt.current > SILENT_MS), 1000);
    return () => clearInterval(timer);
  }, []);
  useLayoutEffect(() => {
    const onChange = () => setPage(pageOfAddress());
    addEventListener("hashchange", onChange);
    return () => removeEventListener("hashchange", onChange);
  }, []);
  useEffect(
    () =>
      follow<Cluster>(
        "overview",
        (state) => {
          setFailure(state.error ?? "");
          if (!state.error) {
            newsAt.current = Date.now();
            setLate(false);
            setCluster(state);
          }
        },
        (message) => {
          setFailure(message);
          currentUser().then((known) => known || props.onExpiry(), () => {});
        },
        () => setFailure(""),
      ),
    [],
  );
  useEffect(() => {
    document.title = `${PAGES[page]} – Redpoll`;
  }, [page]);

  async function logOut() {
    await post("logout").catch(() => {});
    props.onLogout();
  }

  const isStale = failure !== "" || isLate;
  const problems = isStale ? 0 : (cluster?.findings?.filter((finding) => finding.kind === "PROBLEM").length ?? 0);
  const silent = cluster?.nodes.filter((node) => node.state.startsWith("no answer")).map((node) => node.address) ?? [];
  return (
    <>
      <header class="bar">
        <a class="brand" href="#overview">
          <img src="icon.svg" alt="" width="24" height="24" /> Redpoll
        </a>
        <nav aria-label="Pages">
          {Object.entries(PAGES).map(([name, title]) => (
            <a key={name} href={`#${name}`} aria-current={name === page ? "page" : undefined}>
              {title}
              {name === "overview" && problems > 0 && (
                <span class="count" title={`${problems} problems`}>
                  {problems}
                </span>
              )}
            </a>
          ))}
        </nav>
        <span class="user">
          {user.readOnly && <span class="label">read-only</span>}
          <span class="quiet">User: {user.user}</span>
          <ThemeSwitch />
          <button type="button" class="plain" onClick={logOut}>
            Log out
          </button>
        </span>
      </header>
      <main>
        <Failure text={failure} />
        {(page === "activity" || page === "browse") && silent.length > 0 && (
          <p class="quiet">Incomplete, because these nodes do not answer: {silent.join(", ")}</p>
        )}
        {!cluster && !failure && <p aria-busy="true">Asking the cluster</p>}
        {cluster && page === "overview" && (
          <Overview cluster={cluster} staleSince={isStale ? newsAt.current : undefined} isReadOnly={user.readOnly} />
        )}
        {cluster && page === "activity" && <Activity cluster={cluster} />}
        {cluster && page === "keys" && <TopKeys keys={cluster.keys} results={topKeys} onChange={setTopKeys} />}
        {cluster && page === "browse" && <Browse isReadOnly={user.readOnly} />}
        {cluster && page === "clients" && <Clients />}
        {cluster && page === "monitor" && <Monitor cluster={cluster} />}
        {cluster && page === "command" && <CommandLine cluster={cluster} exchanges={exchanges} onChange={setExchanges} />}
        {cluster && page === "operations" && <Operations cluster={cluster} isReadOnly={user.readOnly} />}
      </main>
    </>
  );
}

render(<App />, document.body);
