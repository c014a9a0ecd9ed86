/* Runs a real `muster local` on free ports, and stops it when the tests end. */
import { type ChildProcess, execFileSync, spawn } from "node:child_process";
import { mkdtempSync, openSync, readFileSync, rmSync } from "node:fs";
import { createServer } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";

const WAIT_MS = 60_000;
export const MUSTER = process.env.MUSTER_TEST_BINARY ?? "build/muster";
/* `muster local` would change the machine's routes and rules, and take its port 80. */
const NO_TRAFFIC = { MUSTER_SERVICES: "false", MUSTER_GATEWAY: "false" };
/* A nearly full disk of this machine is no problem of a test's cluster. Volumes are measured often. */
const ANY_DISK = { MUSTER_SUPPLIES_DISK_PERCENT: "100", MUSTER_SUPPLIES_MEMORY_PERCENT: "100", MUSTER_SUPPLIES_INTERVAL: "1secs" };

/* Find free ports between 10000 and 20000. The kernel gives outgoing connections ports
 * from 32768 upwards, so no connection can take a chosen port before Muster listens on
 * it. */
export async function freePorts(count: number): Promise<number[]> {
  const ports = new Set<number>();
  while (ports.size < count) {
    /* fetch() and browsers refuse the port 10080. */
    const port = 10_100 + Math.floor(Math.random() * 9_900);
    const server = createServer();
    const isFree = await new Promise<boolean>((done) => server.once("error", () => done(false)).listen(port, "127.0.0.1", () => done(true)));
    if (isFree) ports.add(port);
    await new Promise((done) => server.close(done));
  }
  return [...ports];
}

/* Poll condition() until it returns a truthy value, and return that value. The time limit
 * is generous, because only a failing test has to wait for it. */
export async function until<T>(text: string, condition: () => Promise<T | false | undefined>): Promise<T> {
  const end = Date.now() + WAIT_MS;
  for (;;) {
    const value = await condition().catch(() => undefined);
    if (value) return value;
    if (Date.now() > end) throw new Error(`not within ${WAIT_MS / 1000} s: ${text}`);
    await new Promise((done) => setTimeout(done, 50));
  }
}

export class Cluster {
  readonly dir = mkdtempSync(join(tmpdir(), "muster-ui-"));
  private process: ChildProcess | null = null;
  private ports: number[] = [];
  protected readonly scheme: string = "http";

  /* The address of the page on Marathon's port. */
  get url(): string {
    return `${this.scheme}://127.0.0.1:${this.ports[0]}`;
  }

  /* The address of the page on the master's port. */
  get masterUrl(): string {
    return `${this.scheme}://127.0.0.1:${this.ports[1]}`;
  }

  protected flags(): string[] {
    const [marathon, master, agent] = this.ports;
    /* One test opens the page under an untrusted host name. */
    return [`--work_dir=${this.dir}/work`, `--marathon_port=${marathon}`, `--port=${master}`, `--agent_port=${agent}`, "--containerizers=mesos", "--http_host_names=*"];
  }

  protected headers(): Record<string, string> {
    return { "Content-Type": "application/json" };
  }

  async start(): Promise<void> {
    if (this.ports.length === 0) this.ports = await freePorts(3);
    const log = openSync(join(this.dir, "log"), "a");
    this.process = spawn(MUSTER, ["local", ...this.flags()], { stdio: ["ignore", log, log], env: { ...process.env, ...NO_TRAFFIC, ...ANY_DISK } });
    await until("muster answers", async () => (await fetch(`${this.url}/v2/info`, { headers: this.headers() })).ok);
  }

  async kill(): Promise<void> {
    const child = this.process;
    this.process = null;
    if (child === null || child.exitCode !== null) return;
    const ended = new Promise((done) => child.once("exit", done));
    child.kill("SIGKILL");
    await ended;
  }

  async ask(method: string, path: string, body?: unknown): Promise<unknown> {
    const answer = await fetch(this.url + path, { method, headers: this.headers(), body: JSON.stringify(body) });
    return answer.json();
  }

  log(): string {
    return readFileSync(join(this.dir, "log"), "utf8");
  }

  /* Stop all tasks first, because they would keep running after Muster is killed. Poll
   * /muster/tasks, because /v2/tasks does not list tasks that are still stopping. */
  async end(): Promise<void> {
    if (this.process === null) await this.start();
    await this.ask("DELETE", "/v2/groups/?force=true").catch(() => undefined);
    await until("all tasks have ended", async () => ((await this.ask("GET", "/muster/tasks")) as { tasks: unknown[] }).tasks.length === 0);
    await this.kill();
    /* The agent unmounts the file system for secrets only a moment after its last task has ended. */
    const mounts = readFileSync("/proc/self/mounts", "utf8").split("\n").map((line) => line.split(" ")[1] ?? "");
    for (const path of mounts.filter((one) => one.startsWith(`${this.dir}/`)).reverse()) execFileSync("umount", ["--lazy", path]);
    rmSync(this.dir, { recursive: true, force: true });
  }
}
