/* Asks for the list of apps while the browser still loads the page itself. index.html runs this small script
 * first, and askOnce() of data/http.ts picks up the answer. */
import { changesUrl } from "./data/apps";
import { FROM_PAGE } from "./data/first";
import { inRoot } from "./data/root";

/* Read the content now, so that the page does not have to wait for it. */
async function withContent(answer: Response): Promise<Response> {
  if (answer.ok) {
    const content: unknown = await answer.json();
    answer.json = () => Promise.resolve(content);
  }
  return answer;
}

const screen = location.pathname.slice(inRoot("/ui").length).replace(/\/+$/, "");
if (screen === "" || screen === "/apps") {
  const path = changesUrl();
  const stop = new AbortController();
  const answer = fetch(inRoot(path), { headers: FROM_PAGE, signal: stop.signal }).then(withContent);
  /* The page handles a failure, but its script may not be loaded yet. This empty handler
   * prevents a report of an unhandled rejection. */
  answer.catch(() => undefined);
  window.firstRequest = { path, answer, stop };
}
