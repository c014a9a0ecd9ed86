/* A proxy may show the master below a path, such as https://intern/muster/. The server
 * refers to the page's files with relative addresses. The browser resolves these
 * addresses, so the proxy's path can be read from the resolved address of start.js. */
let root: string | undefined;

/* Put the proxy's path in front of a path such as "/v2/apps". */
export function inRoot(path: string): string {
  root ??= new URL("../..", document.querySelector<HTMLScriptElement>('script[src$="files/start.js"]')?.src).pathname.slice(0, -1);
  return root + path;
}
