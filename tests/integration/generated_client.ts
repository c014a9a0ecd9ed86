/* generated_client.py generates the folder `muster`, and calls use(). */
import { createToken, getApp, listApps, startBackupOperation } from "./muster";

export async function use(baseUrl: string, login: string): Promise<void> {
  const asAdministrator = { baseUrl, throwOnError: true, headers: { Authorization: `Basic ${btoa(login)}` } } as const;
  const { data: made } = await createToken({ ...asAdministrator, body: { name: "ci", role: "deployer", apps: "/shop" } });

  const asDeployer = { baseUrl, throwOnError: true, headers: { Authorization: `Bearer ${made.secret}` } } as const;
  const { data: { apps } } = await listApps({ ...asDeployer, query: { group: "/shop" } });
  const { data: { definition } } = await getApp({ ...asDeployer, path: { id: apps[0].id.slice(1) } });
  const { data: { operations } } = await startBackupOperation({ ...asDeployer, body: { kind: "backup", app: apps[0].id } });

  console.log(JSON.stringify({ token: made.token.id, apps: apps.map((app) => `${app.id} ${app.status}`), cmd: "cmd" in definition && definition.cmd, operation: operations[0].id }));
}
