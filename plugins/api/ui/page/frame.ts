/* Call act after the browser has drawn the current state of the page. Use this for work
 * that can wait. Returns a function that cancels the call. A hidden page draws nothing,
 * so act runs only when the page is visible again. */
export function afterFrame(act: () => void): () => void {
  let timer: number | undefined;
  const frame = requestAnimationFrame(() => {
    timer = window.setTimeout(act);
  });
  return () => {
    cancelAnimationFrame(frame);
    clearTimeout(timer);
  };
}
