/* CPU and memory of a task in the last hour, as small curves. */
import { useMemo } from "react";
import { inUrl } from "../data/changes";
import { useAnswer } from "../data/store";
import type { Usage } from "../data/types";
import { size } from "../text/format";
import { rate } from "../text/graphs";
import { Graph } from "./graph";

function Use({ title, usage, name }: { title: string; usage: Usage; name: "cpus" | "mem" }) {
  const curve = useMemo(() => ({
    times: usage.samples.map((s) => Date.parse(s.at)), values: usage.samples.map((s) => s[name]),
    limit: usage.limits?.[name] || undefined, isSize: name === "mem", text: name === "mem" ? size : rate,
  }), [usage, name]);
  const { values, limit, text } = curve;
  return <Graph title={title} summary={`${text(values[values.length - 1])}${limit ? ` of ${text(limit)}` : ""}`} curve={curve} />;
}

export function UsageCard({ task }: { task: string }) {
  const { data } = useAnswer<Usage>(`/muster/tasks${inUrl(`/${task}`)}/usage`);
  if (data === undefined || data.samples.length < 2) return null;
  return (
    <section className="card pad">
      <h2>Usage</h2>
      <Use title="CPU" usage={data} name="cpus" />
      <Use title="Memory" usage={data} name="mem" />
    </section>
  );
}
