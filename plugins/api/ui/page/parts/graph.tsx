/* One graph with its caption, which also shows the value under the pointer. */
import { useEffect, useRef, useState } from "react";
import type { draw } from "../chart/chart";
import { inRoot } from "../data/root";
import { type Curve, dayAndClock } from "../text/graphs";

const FILE = "/ui/files/chart.js";

/* The graph is drawn again whenever `curve` is another object. */
export function Graph({ title, summary, unit = "", curve }: { title: string; summary: string; unit?: string; curve: Curve }) {
  const canvas = useRef<HTMLCanvasElement>(null);
  const [library, setLibrary] = useState<{ draw: typeof draw } | null>();
  const [point, setPoint] = useState<number>();
  const [isInside, setInside] = useState(false);
  useEffect(() => void import(inRoot(FILE)).then(setLibrary, () => setLibrary(null)), []);
  useEffect(() => {
    let remove: (() => void) | undefined;
    const paint = () => {
      remove?.();
      if (canvas.current !== null) remove = library?.draw(canvas.current, curve, setPoint);
    };
    /* A canvas does not follow the style sheet. */
    const theme = matchMedia("(prefers-color-scheme: dark)");
    theme.addEventListener("change", paint);
    paint();
    return () => {
      theme.removeEventListener("change", paint);
      remove?.();
    };
  }, [library, curve]);
  const index = isInside ? point ?? -1 : -1;
  const value = curve.values[index] ?? null;
  return (
    <figure className="graph">
      <figcaption>
        <b>{title}</b> <span className="muted">{value === null ? summary : `${curve.text(value)}${unit} · ${dayAndClock(curve.times[index])}`}</span>
      </figcaption>
      <div onMouseEnter={() => setInside(true)} onMouseLeave={() => setInside(false)}>
        {library === null ? <p className="hint">The graph could not be loaded. Reload the page.</p> : <canvas ref={canvas} role="img" aria-label={`${title}: ${summary}`} />}
      </div>
    </figure>
  );
}
