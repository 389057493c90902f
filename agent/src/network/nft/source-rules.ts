import { DEFAULT_PROJECT, shortName } from '@skep/model';
import type { WireEndpoint, WirePolicy } from '@skep/wire';

import { serviceNameOf } from '../state/isolation.ts';
import type { Grant } from './policy-terms.ts';

/** The addresses of a service, or of the standalone containers with one name, on one network. */
interface Source {
  readonly project: string;
  /** In lower case, without the project's prefix. */
  readonly name: string;
  readonly addresses: string[];
}

/** The possible clients on one overlay network, by `PROJECT/NAME`. */
export type Sources = ReadonlyMap<string, Source>;

export function sourcesOf(endpoints: readonly WireEndpoint[], projectOf: (name: string) => string): Sources {
  const sources = new Map<string, Source>();
  for (const { serviceId, taskName, address } of endpoints) {
    const project = serviceId === '' ? DEFAULT_PROJECT : projectOf(taskName);
    const name = shortName(project, serviceId === '' ? taskName : serviceNameOf(taskName)).toLowerCase();
    const source = sources.get(`${project}/${name}`) ?? { project, name, addresses: [] };
    source.addresses.push(address);
    sources.set(`${project}/${name}`, source);
  }
  return sources;
}

/** Resolves the rules of `skep.network.allow-from` to the addresses of one network. */
export function grantsOf(rules: NonNullable<WirePolicy['allowFrom']>, sources: Sources): Grant[] {
  return rules.flatMap(({ project, service, ports }) => {
    const matching = service.endsWith('*')
      ? [...sources.values()].filter(
          (each) => each.project === project && each.name.startsWith(service.slice(0, -1)),
        )
      : [sources.get(`${project}/${service}`) ?? []].flat();
    return matching.flatMap(({ addresses }) => addresses.map((peer) => ({ peer, ports })));
  });
}
