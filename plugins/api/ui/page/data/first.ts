/* The request that start.ts sends before the page's main script has loaded. */

export interface FirstRequest {
  path: string;
  answer: Promise<Response>;
  stop: AbortController;
}

declare global {
  interface Window {
    firstRequest?: FirstRequest;
  }
}

/* Browsers open a dialog of their own when a password is missing. The page has its own
 * sign-in form, so it sends this header. The master then answers in a way that does not
 * open the browser's dialog. */
export const FROM_PAGE = { "X-Requested-With": "XMLHttpRequest" };

/* Return the first request if it is for this path. Only one caller gets the request,
 * because its answer can be read only once. */
export function takeFirst(path: string): FirstRequest | undefined {
  const first = window.firstRequest;
  if (first?.path !== path) return undefined;
  window.firstRequest = undefined;
  return first;
}
