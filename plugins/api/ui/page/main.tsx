/* Muster's web page. Each screen is a file below screens/. */
import { Component, type ReactNode, useEffect } from "react";
import { flushSync } from "react-dom";
import { createRoot } from "react-dom/client";
import { APPS } from "./data/apps";
import { useCompose } from "./data/compose";
import { waiting } from "./data/session";
import { readEarly } from "./data/store";
import { Notice } from "./parts/basics";
import { For } from "./parts/role";
import { go, usePlace } from "./router";
import { Alerts } from "./screens/alerts/Alerts";
import { App } from "./screens/app/App";
import { Apps } from "./screens/apps/Apps";
import { Cluster } from "./screens/Cluster";
import { Deployments } from "./screens/Deployments";
import { Create, Edit } from "./screens/edit/Edit";
import { Framework } from "./screens/Framework";
import { Frameworks } from "./screens/Frameworks";
import { Home } from "./screens/Home";
import { Job } from "./screens/jobs/Job";
import { Jobs } from "./screens/jobs/Jobs";
import { Node } from "./screens/Node";
import { Approve } from "./screens/people/Approve";
import { People } from "./screens/people/People";
import { Welcome } from "./screens/people/Welcome";
import { Project } from "./screens/project/Project";
import { Projects } from "./screens/project/Projects";
import { Secrets } from "./screens/secrets/Secrets";
import { Task } from "./screens/Task";
import { Volumes } from "./screens/Volumes";
import { Shell } from "./Shell";
import { term, titleOf } from "./text/compose";
import { nameOf, shortTask } from "./text/format";

/* An exception in one screen must not remove the whole page. */
class Guard extends Component<{ children: ReactNode }, { error: Error | null }> {
  override state = { error: null as Error | null };

  static getDerivedStateFromError(error: Error) {
    return { error };
  }

  override render() {
    const { error } = this.state;
    return error === null ? (
      this.props.children
    ) : (
      <Notice tone="bad" title="This page ran into an error." action={<button type="button" onClick={() => location.reload()}>Reload</button>}>
        <p>{term("Your apps are not affected.")} The error is: {error.message}</p>
      </Notice>
    );
  }
}

const ONLY_READS = <Notice tone="off" title="Your role does not allow changing apps." />;

function screenOf(path: string): [string, ReactNode] {
  const [, kind, ...rest] = path.split("/");
  const tail = rest.join("/");
  const id = `/${tail}`;
  switch (kind) {
    case "apps":
      return tail === "" ? [term("Apps"), <Apps />] : [nameOf(id), <App key={id} id={id} />];
    case "projects":
      return tail === "" ? ["Projects", <Projects />] : [tail, <Project key={id} id={id} />];
    case "alerts":
      return ["Alerts", <Alerts />];
    case "create":
      return ["Create app", <For least="deployer" otherwise={ONLY_READS}><Create /></For>];
    case "edit":
      return [`Edit ${nameOf(id)}`, <For least="deployer" otherwise={ONLY_READS}><Edit key={id} id={id} /></For>];
    case "tasks":
      return [shortTask(tail), <Task key={tail} id={tail} />];
    case "jobs":
      return tail === "" ? ["Jobs", <Jobs />] : [titleOf(tail), <Job key={tail} id={tail} />];
    case "deployments":
      return ["Deployments", <Deployments />];
    case "secrets":
      return ["Secrets", <Secrets />];
    case "people":
      return ["Users and tokens", <People />];
    case "login":
      return ["Sign in to the CLI", <Approve />];
    case "cluster":
      return ["Cluster", <Cluster />];
    case "nodes":
      return ["Host", <Node key={tail} id={tail} />];
    case "volumes":
      return ["Volumes", <Volumes />];
    case "frameworks":
      return tail === "" ? ["Frameworks", <Frameworks />] : ["Framework", <Framework key={tail} id={tail} />];
    default:
      return ["Not found", <Notice tone="off" title="This page does not exist."><p>Choose a page from the navigation bar.</p></Notice>];
  }
}

function Page() {
  const { path, isHome } = usePlace();
  useCompose(path);
  const [title, screen] = screenOf(path);
  useEffect(() => {
    document.title = `${title} · Muster`;
  }, [title]);
  return (
    <Shell>
      <Guard key={path}>{isHome ? <Home /> : screen}</Guard>
    </Shell>
  );
}

/* The longest time that the page stays empty while it waits for the list of apps. */
const PATIENCE_MS = 250;

/* Wait for the list, so that the browser lays out the page once and not twice. Stop
 * waiting if the sign-in form must be shown. */
async function firstApps(): Promise<void> {
  if (window.firstRequest === undefined) return;
  await Promise.race([
    readEarly(APPS),
    new Promise<void>((done) => waiting.subscribe(done)),
    new Promise((done) => setTimeout(done, PATIENCE_MS)),
  ]);
}

/* The commands print these two addresses. A fragment reaches no log of a server or a proxy. */
const [, entry, invitation = ""] = location.hash.split("/");
if (entry === "login") go("/login", true);

const root = createRoot(document.getElementById("page") as HTMLElement);
/* Without flushSync(), React would draw in a later browser task, after less urgent
 * work. */
void firstApps().then(() => flushSync(() => root.render(entry === "welcome" ? <Welcome invitation={invitation} /> : <Page />)));
