/* WebSockets. A browser does not tell the page why a server has refused a WebSocket. But
 * the server refuses a POST to the same address for the same reason, so the page sends a
 * POST to learn the reason. */
import { sentence } from "../text/format";
import { askOnce, type Failed } from "./http";
import { inRoot } from "./root";
import { signedIn } from "./session";

interface Close {
  reason: string;
  /* Why the server did not want to open the socket. */
  refusal: string | null;
  /* The server refused the socket because the user was not signed in. The user has signed
   * in since then, so the caller can try again. */
  isWelcomeNow: boolean;
}

interface SocketEvents {
  onMessage: (message: MessageEvent) => void;
  onOpen: () => void;
  /* The last event. */
  onClose: (close: Close) => void;
}

async function whyRefused(path: string): Promise<Close> {
  const close = { reason: "", refusal: null, isWelcomeNow: false };
  try {
    await askOnce(path, { method: "POST" });
    return close;
  } catch (error) {
    const { status, message } = error as Failed;
    if (status === 401 && (await signedIn(true))) return { ...close, isWelcomeNow: true };
    /* Any other status is not a refusal. The connection has failed, or the master cannot
     * answer this POST. */
    return status === 401 || status === 403 ? { ...close, refusal: sentence(message) } : close;
  }
}

export function openSocket(path: string, events: SocketEvents): WebSocket {
  const socket = new WebSocket(location.origin.replace(/^http/, "ws") + inRoot(path));
  let wasOpen = false;
  socket.onopen = () => {
    wasOpen = true;
    events.onOpen();
  };
  socket.onmessage = events.onMessage;
  socket.onclose = ({ reason }) => {
    if (wasOpen) events.onClose({ reason, refusal: null, isWelcomeNow: false });
    else void whyRefused(path).then(events.onClose);
  };
  return socket;
}
