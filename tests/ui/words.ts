/* A Compose user meets only Compose's words, and the names in their file. */
import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { Page } from "playwright-core";
import type { Shop } from "./shop";

const FILE = `
name: blog
services:
  admin_ui:
    image: busybox
    stop_grace_period: 0s
    command: [httpd, -f]
`;

export const wordTests: [string, (w: { cluster: Shop; page: Page }) => Promise<void>][] = [
  ["a service has the name that its file gives it", async ({ cluster, page }) => {
    const folder = join(cluster.dir, "blog");
    mkdirSync(folder);
    writeFileSync(join(folder, "compose.yaml"), FILE);
    await cluster.run("compose", "-f", join(folder, "compose.yaml"), "up", "--wait");
    await cluster.open(page, "projects/blog");
    await page.getByRole("region", { name: "Services" }).getByRole("link", { name: "admin_ui" }).waitFor();
  }],
];
