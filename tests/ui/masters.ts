/* Runs two masters and an agent that use a real ZooKeeper. master-1 is the first leader.
 * Reading and changing both need a sign-in. */
import { type ChildProcess, spawn } from "node:child_process";
import { mkdtempSync, openSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { freePorts, MUSTER, until } from "./cluster";

const APP = { id: "/clock", cmd: "echo good morning; while sleep 60; do date; done", cpus: 0.1, mem: 32 };
export const PASSWORD = "a-secret";

export class Masters {
  private readonly dir = mkdtempSync(join(tmpdir(), "muster-ui-"));
  private readonly processes: ChildProcess[] = [];
  leaderUrl = "";
  standbyUrl = "";

  constructor(private readonly zk: string) {}

  private ask(path: string, method = "GET", body?: unknown): Promise<Response> {
    const headers = { "Content-Type": "application/json", Authorization: `Basic ${Buffer.from(`admin:${PASSWORD}`).toString("base64")}` };
    return fetch(this.standbyUrl + path, { method, headers, body: JSON.stringify(body) });
  }

  private run(...args: string[]): void {
    const log = openSync(join(this.dir, "log"), "a");
    const common = ["--ip=127.0.0.1", `--work_dir=${this.dir}/${this.processes.length}`];
    this.processes.push(spawn(MUSTER, [...args, ...common], { stdio: ["ignore", log, log] }));
  }

  async start(): Promise<void> {
    const ports = await freePorts(5);
    const users = join(this.dir, "users");
    writeFileSync(users, `admin ${PASSWORD}\n`, { mode: 0o600 });
    const mustSignIn = ["--authenticate_http_readonly", "--authenticate_http_readwrite"];
    const master = async (name: string, port: number, appPort: number) => {
      this.run("master", `--zk=${this.zk}`, `--hostname=${name}`, `--port=${port}`, `--marathon_port=${appPort}`, `--credentials=${users}`, "--authenticate_agents", ...mustSignIn);
      this.standbyUrl = `http://127.0.0.1:${appPort}`;
      await until(`${name} answers`, async () => (await this.ask("/v2/apps")).ok).catch((error: unknown) => {
        console.log(`Ports: ${ports.join(", ")}\n${readFileSync(join(this.dir, "log"), "utf8")}`);
        throw error;
      });
    };
    await master("master-1", ports[0], ports[1]);
    this.leaderUrl = this.standbyUrl;
    await master("master-2", ports[2], ports[3]);
    this.run("agent", `--master=${this.zk}`, `--port=${ports[4]}`, "--containerizers=mesos", `--credential=${users}`, `--http_credentials=${users}`, ...mustSignIn);
    await this.ask("/v2/apps", "POST", APP);
    await until("the app runs", async () => ((await (await this.ask("/muster/apps/clock")).json()) as { running: number }).running === 1);
  }

  killLeader(): void {
    this.processes[0].kill("SIGKILL");
  }

  async end(): Promise<void> {
    await this.ask("/v2/apps/clock?force=true", "DELETE").catch(() => undefined);
    await until("the app has ended", async () => ((await (await this.ask("/muster/tasks")).json()) as { tasks: unknown[] }).tasks.length === 0).catch(() => undefined);
    this.processes.forEach((child) => child.kill("SIGKILL"));
    rmSync(this.dir, { recursive: true, force: true });
  }
}
