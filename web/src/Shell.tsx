// What surrounds every page: navigation, the state of the connection, and the keyboard shortcuts.
import { Component, type ReactNode, useContext, useEffect, useRef, useState } from "react";
import { CallerContext } from "./api/hooks";
import { type Live, useLive } from "./live/Live";
import { type Route, ROUTES } from "./routes";
import { Badge, Choice, Notice, PageHead, type Tone } from "./ui/basics";
import { Modal, Toasts } from "./ui/dialogs";
import { label } from "./ui/format";
import { BASE, Link, navigate, usePath } from "./ui/router";
import { applyTheme, storedTheme, THEMES } from "./ui/theme";

function healthOf({ status, error }: Live): [string, Tone] {
  if (error) return ["Unreachable", "bad"];
  if (!status) return ["Connecting", "plain"];
  if (!status.enabled) return ["Connected", "good"];
  return [label(status.status), status.status === "healthy" ? "good" : "warn"];
}

function Navigation({ routes, path }: { routes: Route[]; path: string }) {
  const groups = new Set(routes.flatMap((route) => route.group ?? []));
  const isCurrent = (route: Route) => path === route.path || (route.path !== "" && path.startsWith(`${route.path}/`));
  return (
    <nav className="sidebar" aria-label="Pages">
      <Link to="" className="brand">
        <img src={`${BASE}/icon.svg`} alt="" /> Kith
      </Link>
      {[...groups].map((group) => (
        <div key={group} role="group" aria-label={group}>
          <p aria-hidden>{group}</p>
          {routes
            .filter((route) => route.group === group)
            .map((route) => (
              <Link key={route.path} to={route.path} aria-current={isCurrent(route) ? "page" : undefined}>
                {route.title}
              </Link>
            ))}
        </div>
      ))}
    </nav>
  );
}

function GoTo({ routes, onClose }: { routes: Route[]; onClose: () => void }) {
  const [typed, setTyped] = useState("");
  const matches = routes.filter((route) => route.title.toLowerCase().includes(typed.trim().toLowerCase()));
  const go = (route?: Route) => {
    if (!route) return;
    onClose();
    navigate(route.path);
  };
  return (
    <Modal title="Go to" onClose={onClose}>
      <input
        aria-label="Page"
        placeholder="Type a page's name, then Enter"
        onChange={(event) => setTyped(event.target.value)}
        onKeyDown={(event) => {
          if (event.key !== "Enter") return;
          event.preventDefault();
          go(matches[0]);
        }}
      />
      <div className="go-to">
        {matches.map((route) => (
          <button key={route.path} className="quiet" onClick={() => go(route)}>
            {route.title}
          </button>
        ))}
      </div>
    </Modal>
  );
}

/** A response that a page cannot render, as from a node of another version, leaves the other pages usable. */
class PageBoundary extends Component<{ children: ReactNode }, { failure?: string }> {
  state: { failure?: string } = {};
  static getDerivedStateFromError = (error: unknown) => ({ failure: String(error) });
  render() {
    return this.state.failure ? <Notice>This page failed: {this.state.failure}</Notice> : this.props.children;
  }
}

function useShortcuts(openGoTo: (open: boolean) => void) {
  useEffect(() => {
    const onKey = (event: KeyboardEvent) => {
      const target = event.target as HTMLElement;
      if (target.closest("[role=dialog], [role=alertdialog]")) return;
      if (event.key === "k" && (event.ctrlKey || event.metaKey)) openGoTo(true);
      else if (event.key === "/" && !target.matches("input, textarea, select"))
        document.querySelector<HTMLElement>("input[type=search]")?.focus();
      else return;
      event.preventDefault();
    };
    addEventListener("keydown", onKey);
    return () => removeEventListener("keydown", onKey);
  }, [openGoTo]);
}

export function Shell({ onSignOut }: { onSignOut: () => void }) {
  const caller = useContext(CallerContext);
  const live = useLive();
  const path = usePath();
  const main = useRef<HTMLElement>(null);
  const [theme, setTheme] = useState(storedTheme);
  const [goingTo, setGoingTo] = useState(false);
  const route = ROUTES.find((each) => each.path === path);
  const routes = ROUTES.filter((each) => !each.needsCluster || live.status?.enabled);
  const [health, tone] = healthOf(live);

  useShortcuts(setGoingTo);
  useEffect(() => applyTheme(theme), [theme]);
  useEffect(() => {
    main.current?.focus({ preventScroll: true });
    scrollTo(0, 0);
  }, [path]);
  useEffect(() => {
    // A tab in the background shows trouble too.
    const trouble = tone === "bad" || tone === "warn" ? `⚠ ${health} · ` : "";
    document.title = `${trouble}${route?.title ?? "Not found"} · Kith`;
  }, [route, health, tone]);

  let page = route?.page ?? <PageHead title="Not found" about="The dashboard has no such page." />;
  if (route?.needsCluster && live.status?.enabled === false)
    page = <PageHead title={route.title} about="This node runs alone. Set cluster.enabled to form a cluster." />;
  return (
    <div className="shell">
      <a className="skip" href="#main">
        Skip to the page
      </a>
      <Navigation routes={routes} path={path} />
      <header className="topbar">
        <span role="status">
          <Badge tone={tone}>{health}</Badge>
        </span>
        <button className="quiet" onClick={() => setGoingTo(true)}>
          Go to… <kbd>Ctrl K</kbd>
        </button>
        <span className="spacer" />
        <Choice name="Theme" value={theme} options={THEMES} onChange={setTheme} />
        <span className="muted">
          {caller.name} · {caller.role}
        </span>
        {caller.method === "master_key" && <button onClick={onSignOut}>Sign out</button>}
      </header>
      <main id="main" ref={main} tabIndex={-1}>
        {live.error && (
          <Notice>
            {live.error.message} Trying again.
            {live.updated && ` What you see is from ${new Date(live.updated).toLocaleTimeString()}.`}
          </Notice>
        )}
        <PageBoundary key={path}>{page}</PageBoundary>
        <Toasts />
      </main>
      {goingTo && <GoTo routes={routes} onClose={() => setGoingTo(false)} />}
    </div>
  );
}
