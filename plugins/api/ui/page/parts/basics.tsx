/* Small parts that every screen uses. */
import { Fragment, type ReactNode, useEffect, useState } from "react";
import { duration, exactMoment } from "../text/format";

export type Tone = "good" | "busy" | "bad" | "off";

/* A status is a shape and a word, never a colour alone. */
export function Status({ tone, children }: { tone: Tone; children: ReactNode }) {
  return <span className={`status ${tone}`}>{children}</span>;
}

/* Lets a long name such as "upgradeStrategy.maximumOverCapacity" break between its parts. */
export function Breakable({ text }: { text: string }) {
  return <>{text.split(/([./=](?=[A-Za-z]))/).map((part, n) => <Fragment key={n}>{part}{n % 2 === 1 && <wbr />}</Fragment>)}</>;
}

/* Its children exist only while it is open, so they may read from the master. */
export function Fold({ title, children }: { title: string; children: ReactNode }) {
  const [isOpen, setOpen] = useState(false);
  return (
    <div>
      <button type="button" className="fold why" aria-expanded={isOpen} onClick={() => setOpen(!isOpen)}><span className="arrow" aria-hidden="true" />{title}</button>
      {isOpen && children}
    </div>
  );
}

/* Shows the time that has passed since `at`, or with isAhead the time that is left. It updates
 * itself with a timer. */
export function Age({ at, suffix = "", isAhead = false }: { at?: string | null; suffix?: string; isAhead?: boolean }) {
  const [, tick] = useState(0);
  const ms = at ? (Date.now() - new Date(at).getTime()) * (isAhead ? -1 : 1) : 0;
  const period = ms < (isAhead ? 90_000 : 60_000) ? 1_000 : 30_000;
  useEffect(() => {
    const timer = setInterval(() => tick((n) => n + 1), period);
    return () => clearInterval(timer);
  }, [period]);
  return at ? (
    <time dateTime={at} onMouseEnter={(event) => (event.currentTarget.title = exactMoment(at))}>
      {duration(ms)}
      {suffix}
    </time>
  ) : null;
}

/* How much of a whole is used. If `part` exceeds `whole`, the bar changes its colour. */
export function Meter({ part, whole, second }: { part: number; whole: number; second?: number }) {
  const percent = (value: number) => `${whole > 0 ? Math.min(100, (value / whole) * 100) : 0}%`;
  return (
    <span className={`meter ${part > whole * 1.001 ? "over" : ""}`} aria-hidden="true">
      {second !== undefined && <i className="soft" style={{ width: percent(second) }} />}
      <i style={{ width: percent(part) }} />
    </span>
  );
}

/* A card with a title, and perhaps a button beside it. */
export function Card({ title, action, className = "", children }: { title: string; action?: ReactNode; className?: string; children: ReactNode }) {
  return (
    <section className={`card pad titled ${className}`} aria-label={title}>
      <div className="over"><h2 className="grow">{title}</h2>{action}</div>
      {children}
    </section>
  );
}

export function Notice({ tone = "busy", title, children, action }: { tone?: Tone; title: ReactNode; children?: ReactNode; action?: ReactNode }) {
  return (
    <div className={`notice ${tone}`} role={tone === "bad" ? "alert" : "status"}>
      <div className="grow">
        <strong>{title}</strong>
        {children}
      </div>
      {action}
    </div>
  );
}

/* The members of a definition or a task that do not take effect. */
export function Warnings({ texts = [], title, action }: { texts?: readonly string[]; title?: string; action?: ReactNode }) {
  if (texts.length === 0) return null;
  return (
    <Notice title={title ?? (texts.length === 1 ? "One setting does not work as written." : "Some settings do not work as written.")} action={action}>
      {texts.map((text, n) => <p key={n}>{text}</p>)}
    </Notice>
  );
}

/* Shown instead of an empty list or screen. It tells the user what to do next. */
export function Empty({ title, children }: { title: string; children?: ReactNode }) {
  return (
    <div className="empty">
      <h2>{title}</h2>
      {children}
    </div>
  );
}

export function Loading() {
  /* Fast answers show no sign of loading at all, because it would only flicker. */
  const [isSlow, setSlow] = useState(false);
  useEffect(() => {
    const timer = setTimeout(() => setSlow(true), 400);
    return () => clearTimeout(timer);
  }, []);
  return <p className="loading" role="status">{isSlow ? "Loading…" : ""}</p>;
}

export function Logo() {
  const dots = [0, 1, 2, 3, 4, 5, 6, 7, 8];
  return (
    <svg width="20" height="20" viewBox="0 0 20 20" aria-hidden="true" className="logo">
      {dots.map((n) => (
        <circle key={n} cx={4 + (n % 3) * 6} cy={4 + Math.floor(n / 3) * 6} r="2.4" opacity={n === 5 || n > 6 ? 0.3 : 1} />
      ))}
    </svg>
  );
}
