/* A secure cluster with a gateway, and a Compose project for it. Its host has Docker, or only native containers.
 * It needs the network of with-dockerd, where its fixed ports are free. */
import { execFile, execFileSync, spawn } from "node:child_process";
import { createSocket } from "node:dgram";
import { appendFileSync, mkdirSync, writeFileSync } from "node:fs";
import { createServer, get } from "node:http";
import { join } from "node:path";
import { promisify } from "node:util";
import type { Page } from "playwright-core";
import { MUSTER, until } from "./cluster";
import { ClosedCluster, signIn } from "./signin";

const NAME_SERVER_PORT = 5353;
const RECEIVER_PORT = 9100;
const REGISTRY = "127.0.0.1:5000";
export const RECEIVER = `http://127.0.0.1:${RECEIVER_PORT}`;

/* `web` serves its variable and its secret, and `db` its volume. */
const composeFile = (greeting: string) => `
name: shop
x-small: &small
  image: busybox
  stop_grace_period: 0s
services:
  web:
    <<: *small
    command: [sh, -c, 'test $$GREETING != broken || { echo no such greeting >&2; exit 3; }; echo $$GREETING $$(cat /run/secrets/key) >/tmp/index.html; echo web is ready; exec httpd -f -p 80 -h /tmp']
    environment: {GREETING: ${greeting}}
    secrets: [key]
    ports: ["8001:80"]
    x-muster: {release: {watchSeconds: ${greeting === "broken" ? 60 : 0}}}
  db:
    <<: *small
    command: [sh, -c, 'test -e /data/index.html || echo no orders >/data/index.html; echo db is ready; exec httpd -f -p 80 -h /data']
    volumes: ["data:/data"]
    ports: ["8002:80"]
volumes:
  data: {x-muster: {size: 100m}}
secrets:
  key: {file: key.txt}
`;

export class Shop extends ClosedCluster {
  readonly backups = join(this.dir, "backups");
  /* The bodies that RECEIVER has got. */
  readonly alerts: string[] = [];
  moreFlags: string[] = [];
  private readonly folder = join(this.dir, "shop");

  private registry?: ReturnType<typeof spawn>;

  constructor(readonly runtime: "docker" | "native" = "docker") {
    super();
    [this.folder, this.backups].forEach((path) => mkdirSync(path));
    writeFileSync(join(this.folder, "key.txt"), "sesame");
    writeFileSync(join(this.folder, "edits.yaml"), "services:\n");
    createServer((request, answer) => request.on("data", (part) => this.alerts.push(String(part))).on("end", () => answer.end())).listen(RECEIVER_PORT, "127.0.0.1");
    /* This name server sends each question back as the answer NXDOMAIN, so no certificate is ordered. */
    const names = createSocket("udp4", (question, { port, address }) => {
      question.writeUInt16BE(0x8183, 2);
      names.send(question, port, address);
    }).bind(NAME_SERVER_PORT, "127.0.0.1");
  }

  /* A native host knows no engine. A registry takes the place of Docker Hub, and gets the engine's image. */
  private async serveImage(): Promise<void> {
    const config = join(this.dir, "registry.yml");
    writeFileSync(config, JSON.stringify({ version: "0.1", http: { addr: REGISTRY }, storage: { filesystem: { rootdirectory: join(this.dir, "registry") } } }));
    this.registry = spawn("docker-registry", ["serve", config], { stdio: "ignore" });
    await until("the registry answers", async () => (await fetch(`http://${REGISTRY}/v2/`)).ok);
    for (const args of [["tag", "busybox"], ["push"]]) execFileSync("docker", [...args, `${REGISTRY}/busybox`]);
  }

  override async start(): Promise<void> {
    if (this.runtime === "native" && this.registry === undefined) await this.serveImage();
    await super.start();
  }

  override async end(): Promise<void> {
    await super.end().finally(() => this.registry?.kill());
  }

  /* Open a path below /ui/ as admin, whoever was signed in. */
  async open(page: Page, path: string): Promise<void> {
    await page.context().clearCookies();
    await page.goto(`${this.url}/ui/${path}`);
    await signIn(page, "admin", this.password);
    await page.getByRole("button", { name: /^Signed in as admin/ }).waitFor();
  }

  protected override flags(): string[] {
    const runtime = this.runtime === "native" ? ["--containerizers=native", `--docker_registry=${REGISTRY}`] : ["--containerizers=docker,mesos", `--docker_socket=${process.env.MUSTER_TEST_DOCKER_SOCKET}`];
    const own = [...runtime, "--services", "--gateway", `--certificates_resolver=127.0.0.1:${NAME_SERVER_PORT}`];
    return [...super.flags().filter((flag) => !flag.startsWith("--containerizers")), ...own, ...this.moreFlags];
  }

  /* Run the command line as admin, in the project's folder. */
  async run(...args: string[]): Promise<string> {
    const env = { ...process.env, HOME: this.dir, MUSTER_URL: this.url.replace("//", `//admin:${encodeURIComponent(this.password)}@`), MUSTER_CA: join(this.dir, "config/secure/ca.pem") };
    return (await promisify(execFile)(MUSTER, args, { cwd: this.folder, env })).stdout;
  }

  writeFile(greeting: string): void {
    writeFileSync(join(this.folder, "compose.yaml"), composeFile(greeting));
  }

  /* Add lines to a service, in the file edits.yaml. */
  keepEdit(service: string, lines: string): void {
    appendFileSync(join(this.folder, "edits.yaml"), `  ${service}:\n${lines.replace(/^/gm, "    ")}\n`);
  }

  /* What a visitor of the gateway gets, or "" if nothing is served. */
  visit(port: number, host = "127.0.0.1"): Promise<string> {
    return new Promise((done) => {
      const request = get({ host: "127.0.0.1", port, headers: { host }, agent: false, timeout: 2_000 }, (answer) => {
        let text = "";
        answer.on("data", (part) => (text += part)).on("close", () => done(answer.statusCode === 200 ? text.trim() : ""));
      });
      request.on("error", () => done("")).on("timeout", () => request.destroy());
    });
  }
}
