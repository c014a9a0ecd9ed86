/* xterm.js is bundled as a separate file and loaded on demand, because most visits never
 * need it. */
export { Terminal } from "xterm";
export { fit } from "xterm/lib/addons/fit/fit";
