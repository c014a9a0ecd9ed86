/* The receivers of alerts, what fires, and the apps that are muted. No answer has a receiver's URL. */
import { change, inUrl } from "./changes";

export const ALERTS = "/muster/alerts";

const receiverUrl = (name: string) => `${ALERTS}/receivers/${encodeURIComponent(name)}`;

export const setReceiver = (name: string, settings: Record<string, string>) => change("PUT", receiverUrl(name), settings);
export const testReceiver = (name: string) => change("POST", `${receiverUrl(name)}/test`);
export const removeReceiver = (name: string) => change("DELETE", receiverUrl(name));
export const mute = (app: string, seconds: number) => change("PUT", `${ALERTS}/mutes${inUrl(app)}`, { seconds });
export const unmute = (app: string) => change("DELETE", `${ALERTS}/mutes${inUrl(app)}`);
