/* Create or change an app, in a form and as JSON. Both show the same definition. */
import { type KeyboardEvent, useEffect, useMemo, useState } from "react";
import { createApp, inUrl, isPod, saveApp } from "../../data/changes";
import { ask, Failed } from "../../data/http";
import type { Definition } from "../../data/types";
import { ApplyNote } from "../../parts/applied";
import { Breakable, Empty, Loading, Notice } from "../../parts/basics";
import { Changes } from "../../parts/changes";
import { ChangeDialog } from "../../parts/dialog";
import { splitsData, SplitWarning } from "../../parts/scaling";
import { say } from "../../parts/toast";
import { ShowValues } from "../../parts/values";
import { go, Link, toApp, usePlace } from "../../router";
import { differences } from "../../text/differences";
import { nameOf, sentence } from "../../text/format";
import { problemText } from "../../text/sentences";
import { hasValues, withoutValues } from "../../text/values";
import { rememberWarnings } from "../app/warnings";
import { Form } from "./Form";
import { cloned, editable, openProblems, problemsAt } from "./members";

/* `muster run` has the same defaults. */
const FRESH: Definition = { id: "", instances: 1, cpus: 0.1, mem: 128 };
/* Members with a field of their own. Validation errors of other members are shown above
 * the form. So are those of lists, because the form lacks some members of their items. */
const IN_FORM = ["id", "cmd", "instances", "cpus", "mem", "container.docker.image", "env", "labels", "upgradeStrategy.minimumHealthCapacity", "upgradeStrategy.maximumOverCapacity"];

interface EditorProps {
  start: Definition;
  /* The id of the app that is changed. null: a new app. */
  id: string | null;
}

function Editor({ start, id }: EditorProps) {
  const [definition, setDefinition] = useState(start);
  const [text, setText] = useState(() => JSON.stringify(start, null, 2));
  const [jsonError, setJsonError] = useState("");
  const [error, setError] = useState<Failed | null>(null);
  /* The definition that the server has refused with `error`. */
  const [refused, setRefused] = useState(start);
  const [isBusy, setBusy] = useState(false);
  const [isAsking, setAsking] = useState(false);
  const [isShown, setShown] = useState(() => !hasValues(start));
  const isChanged = useMemo(() => JSON.stringify(definition) !== JSON.stringify(start), [definition, start]);

  const change = (next: Definition) => {
    setDefinition(next);
    setText(JSON.stringify(next, null, 2));
    setJsonError("");
  };
  const type = (next: string) => {
    setText(next);
    try {
      const parsed = JSON.parse(next) as unknown;
      if (typeof parsed !== "object" || parsed === null || Array.isArray(parsed)) throw new Error("The definition must be a JSON object: { … }.");
      setDefinition(parsed as Definition);
      setJsonError("");
    } catch (e) {
      setJsonError((e as Error).message);
    }
  };
  const refuse = (e: unknown) => {
    setError(e instanceof Failed ? e : new Failed(0, String(e)));
    setRefused(definition);
    setBusy(false);
    window.scrollTo(0, 0);
  };
  const create = async () => {
    setBusy(true);
    const { warnings } = await createApp(definition);
    const to = `/${String(definition.id ?? "").replace(/^\/+/, "")}`;
    rememberWarnings(to, warnings);
    say(`${nameOf(to)} is being created.`);
    go(toApp(to));
  };
  const canSave = !isBusy && jsonError === "" && (id === null || isChanged);
  const save = () => {
    if (canSave && id === null) create().catch(refuse);
    else setAsking(canSave);
  };
  const onKey = (event: KeyboardEvent) => {
    if (event.key === "Enter" && (event.ctrlKey || event.metaKey)) {
      event.preventDefault();
      save();
    }
  };

  const problems = openProblems(error?.problems ?? [], refused, definition);
  const isMended = error !== null && error.problems.length > 0 && problems.length === 0;
  /* The form has only the members of apps, so a pod is edited as JSON alone. */
  const hasForm = !isPod(definition);
  const atFields = new Set((hasForm ? IN_FORM : []).filter((path) => path !== "instances" || definition.everyHost !== true).flatMap((path) => problemsAt(problems, path)));
  const elsewhere = problems.filter((p) => !atFields.has(p));
  const verb = id === null ? "Create" : "Save and deploy";
  return (
    <>
      <form className={isShown ? "editor" : "editor hides"} onKeyDown={onKey} onSubmit={(e) => { e.preventDefault(); save(); }}>
        <div className="top">
          <div>
            <nav className="crumbs" aria-label="Breadcrumb"><Link to="/apps">Apps</Link>{id !== null && <> / <Link to={toApp(id)}>{id.slice(1)}</Link></>}</nav>
            <h1>{id === null ? "Create app" : `Edit ${nameOf(id)}`}</h1>
          </div>
          <span className="grow" />
          {hasValues(start) && <ShowValues isShown={isShown} onChange={setShown} />}
          <Link className="button" to={id === null ? "/apps" : toApp(id)}>Cancel</Link>
          <button type="submit" className="first" disabled={!canSave} title="Ctrl Enter">{verb}</button>
        </div>
        {error !== null && !isMended && (
          <Notice tone="bad" title={problems.length > 0 ? "The definition is not valid." : `Saving failed. ${sentence(error.message)}`}>
            {elsewhere.map((p) => <p key={p.path + p.text}><Breakable text={problemText(p)} /></p>)}
            {problems.length > elsewhere.length && <p>Fix the highlighted fields below.</p>}
          </Notice>
        )}
        {id === null && splitsData(FRESH, definition) && <SplitWarning ids={["this app"]} />}
        <div className={hasForm ? "halves" : ""}>
          {hasForm && <section className="card pad"><Form definition={definition} problems={problems} onChange={change} isNew={id === null} /></section>}
          <section className="card json">
            <label htmlFor="json">JSON{!isShown && <span className="muted"> · Show the values to edit it.</span>}</label>
            <textarea id="json" className="mono" spellCheck={false} readOnly={!isShown} value={isShown ? text : JSON.stringify(withoutValues(definition), null, 2)} onChange={(e) => type(e.target.value)} aria-invalid={jsonError !== ""} />
            {jsonError !== "" && <p className="problem" role="alert">{jsonError}</p>}
          </section>
        </div>
      </form>
      {isAsking && id !== null && (
        <ChangeDialog title={`Deploy these changes to ${nameOf(id)}?`} verb="Deploy" run={async (force) => rememberWarnings(id, (await saveApp(id, start, definition, force)).warnings)} done={`${nameOf(id)} is being updated.`} onDone={() => go(toApp(id))} onRefused={refuse} onClose={() => setAsking(false)}>
          {splitsData(start, definition) && <SplitWarning ids={[id]} />}
          <Changes changes={differences(start, definition)} />
          <ApplyNote id={id} isEditor />
        </ChangeDialog>
      )}
    </>
  );
}

/* A pod is saved as a whole, so keep all its members and remove only the version. */
function withoutVersion(pod: Definition): Definition {
  const copy = { ...pod };
  delete copy.version;
  return copy;
}

async function readDefinition(id: string): Promise<Definition> {
  try {
    const answer = await ask(`/v2/apps${inUrl(id)}?embed=app.muster`);
    return editable(((await answer.json()) as { app: Definition }).app);
  } catch (error) {
    if (!(error instanceof Failed) || error.status !== 404) throw error;
    /* The id may belong to a pod. If the request for the pod fails too, report the first
     * error. */
    const pod = await ask(`/v2/pods${inUrl(id)}?embed=app.muster`).catch(() => Promise.reject(error));
    return withoutVersion((await pod.json()) as Definition);
  }
}

/* The definition of an existing app or pod. It is read once, because it must not change
 * while the user edits it. */
function useDefinition(id: string | null): { definition?: Definition; error?: Failed } {
  const [answer, setAnswer] = useState<{ definition?: Definition; error?: Failed }>({});
  useEffect(() => {
    let isGone = false;
    setAnswer({});
    if (id !== null) {
      readDefinition(id).then((found) => !isGone && setAnswer({ definition: found }), (error: Failed) => !isGone && setAnswer({ error }));
    }
    return () => {
      isGone = true;
    };
  }, [id]);
  return answer;
}

export function Edit({ id }: { id: string }) {
  const { definition, error } = useDefinition(id);
  if (error !== undefined) {
    return <Empty title={`${id} cannot be edited`}><p>{error.message}</p><p><Link to="/apps">Show all apps</Link></p></Empty>;
  }
  return definition === undefined ? <Loading /> : <Editor start={definition} id={id} />;
}

export function Create() {
  const { query } = usePlace();
  const from = query.get("from");
  const { definition, error } = useDefinition(from);
  if (from !== null && definition === undefined && error === undefined) return <Loading />;
  const start = definition === undefined ? { ...FRESH, id: (query.get("id") ?? "").replace(/^\//, "") } : cloned(definition);
  return <Editor key={from} start={start} id={null} />;
}
