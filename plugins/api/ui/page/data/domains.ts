/* The domains of all apps. */
import { useMemo } from "react";
import type { Domain } from "../text/domains";
import { SERVICES, useAnswer } from "./store";
import type { Service, ServiceList } from "./types";

const domainsOf = ({ id, addresses = [] }: Service): Domain[] =>
  addresses.filter(({ kind }) => kind === "route").map(({ text, url, served }) => ({ app: id, text, url: served ? url : undefined }));

/* By the id of the app. */
export function useDomains(isWanted = true): ReadonlyMap<string, Domain[]> {
  const { data } = useAnswer<ServiceList>(isWanted ? `${SERVICES}?view=domains` : null);
  return useMemo(() => new Map(data?.services.map((service) => [service.id, domainsOf(service)])), [data]);
}
