/* Links to this screen on the other masters, for a page whose master does not answer. */
import type { Master } from "../data/types";
import { usePlace, wholePath } from "../router";
import { addressOn, servingMaster } from "../text/masters";

export function OtherMasters({ masters }: { masters: Master[] }) {
  usePlace(); /* the links follow the user from screen to screen */
  const serving = servingMaster(masters, location);
  const links = masters
    .filter((m) => m !== serving)
    /* A master that was away may be back by now, but the others are more promising. */
    .sort((a, b) => Number(a.status === "away") - Number(b.status === "away"))
    .flatMap((m) => {
      const href = addressOn(m, masters, location, wholePath());
      return href === null ? [] : [<a key={`${m.hostname} ${m.ip}:${m.port}`} href={href}>{m.hostname}:{new URL(href).port || m.port}</a>];
    });
  return links.length === 0 ? null : <div className="others">Or open this page on another master: {links}</div>;
}
