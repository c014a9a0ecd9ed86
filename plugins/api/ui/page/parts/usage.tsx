/* CPU and memory of a task in the last hour, as small curves. */
import { inUrl } from "../data/changes";
import { useAnswer } from "../data/store";
import { duration, number, size } from "../text/format";

interface Sample {
  at: string;
  cpus: number;
  mem: number;
}

interface Usage {
  samples: Sample[];
  limits?: { cpus?: number; mem?: number };
}

const WIDTH = 280;
const HEIGHT = 64;

interface CurveProps {
  title: string;
  samples: Sample[];
  value: (sample: Sample) => number;
  limit?: number;
  text: (value: number) => string;
}

function Curve({ title, samples, value, limit, text }: CurveProps) {
  const times = samples.map((s) => new Date(s.at).getTime());
  const [first, last] = [times[0], times[times.length - 1]];
  const values = samples.map(value);
  const highest = Math.max(...values);
  /* Show the limit only if the curve exceeds an eighth of the limit. For a lower curve, a
   * scale up to the limit would make the curve look flat. The scale still reaches an
   * eighth of the limit, so that a nearly idle task looks idle. */
  const showsLimit = limit !== undefined && limit > 0 && highest > limit / 8;
  const top = Math.max(highest, showsLimit ? limit : (limit ?? 0) / 8) * 1.08 || 1;
  const y = (v: number) => HEIGHT - (v / top) * (HEIGHT - 2) - 1;
  const points = values.map((v, n) => `${(((times[n] - first) / (last - first || 1)) * WIDTH).toFixed(1)},${y(v).toFixed(1)}`);
  const now = values[values.length - 1];
  return (
    <figure>
      <figcaption>
        {title} <b>{text(now)}</b> <span className="muted">{limit ? `of ${text(limit)}` : ""}</span>
      </figcaption>
      <svg viewBox={`0 0 ${WIDTH} ${HEIGHT}`} preserveAspectRatio="none" role="img" aria-label={`${title}: now ${text(now)}, at most ${text(highest)} in the last ${duration(last - first)}`}>
        {showsLimit && <path className="limit" d={`M0 ${y(limit)}H${WIDTH}`} />}
        <polygon points={`0,${HEIGHT} ${points.join(" ")} ${WIDTH},${HEIGHT}`} />
        <polyline points={points.join(" ")} />
      </svg>
      <div className="muted"><span>{duration(last - first)} ago</span><span>now</span></div>
    </figure>
  );
}

export function UsageCard({ task }: { task: string }) {
  const { data } = useAnswer<Usage>(`/muster/tasks${inUrl(`/${task}`)}/usage`);
  if (data === undefined || data.samples.length < 2) return null;
  return (
    <section className="card pad usage">
      <h2>Use</h2>
      <Curve title="CPU" samples={data.samples} value={(s) => s.cpus} limit={data.limits?.cpus} text={number} />
      <Curve title="Memory" samples={data.samples} value={(s) => s.mem} limit={data.limits?.mem} text={size} />
    </section>
  );
}
