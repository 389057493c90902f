import type { Service } from '@skep/model';
import type { ReadTx } from '@skep/store';

import { hasDeferredData } from '../../storage/copies/found-data.ts';
import { hasNoDestinations, hasOnlyInternalNetworks } from '../networks/network-egress.ts';
import { bypassesOf } from '../routes/bypasses.ts';
import { mayUseForeignImage } from './image-access.ts';
import { anonymousPluginMountOf } from './plugin-volumes.ts';

type Affects = (service: Service, tx: ReadTx) => boolean;

/**
 * The restrictions that could break a running application, each with the services whose behaviour it changes. They apply
 * only to a service with `hasSafeDefaults`, so that an upgrade stops nothing. `safe-defaults-en.ts` in `@skep/reasons`
 * has their texts.
 */
const DEFERRED_DEFAULTS = {
  metadata: ({ spec }) => spec.task.networks?.some(({ target }) => target === 'host') !== true,
  internalNetworks: hasOnlyInternalNetworks,
  dns: hasNoDestinations,
  localData: hasDeferredData,
  pluginVolume: ({ spec }) => anonymousPluginMountOf(spec) !== undefined,
  bypass: ({ spec }, tx) => bypassesOf(tx, spec).length > 0,
  imageAccess: mayUseForeignImage,
} as const satisfies Readonly<Record<string, Affects>>;

export type DeferredDefault = keyof typeof DEFERRED_DEFAULTS;

const ROWS = Object.entries(DEFERRED_DEFAULTS) as readonly (readonly [DeferredDefault, Affects])[];

/** Returns the restrictions that the next deploy of a service applies. */
export function deferredDefaultsOf(tx: ReadTx, service: Service): DeferredDefault[] {
  return service.hasSafeDefaults === true
    ? []
    : ROWS.flatMap(([name, affects]) => (affects(service, tx) ? [name] : []));
}
