/* A proxy may show the master below a path, such as https://intern/muster/. The server
 * refers to the page's files with relative addresses. So the address of the first script,
 * as the browser has resolved it, shows this path. */
let root: string | undefined;

/* Put the proxy's path in front of a path such as "/v2/apps". */
export function inRoot(path: string): string {
  root ??= new URL("../..", document.querySelector<HTMLScriptElement>('script[src$="files/start.js"]')?.src).pathname.slice(0, -1);
  return root + path;
}
