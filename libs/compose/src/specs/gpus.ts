import { defined } from '@skep/kernel';
import type { GpuRequest } from '@skep/model';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ComposeService } from '../shape/compose-file.ts';
import type { LongGpu } from '../shape/runtime-keys.ts';
import type { StackContext } from './stack-context.ts';

type ComposeDevice = NonNullable<ComposeService['devices']>[number];

/** Returns the CDI name of a device, such as `nvidia.com/gpu=all`, or undefined for a path. */
export function cdiNameOf(device: ComposeDevice): string | undefined {
  const source = typeof device === 'string' ? device : (device.source ?? '');
  return /^[^/:=]+\/[^/:=]+=./.test(source) ? source : undefined;
}

/** Collects the GPU requests from `devices`, `gpus` and `deploy.resources.reservations.devices`. */
export function toGpus(
  service: ComposeService,
  path: DocumentPath,
  context: StackContext,
): GpuRequest[] | undefined {
  const reserved = [...path, 'deploy', 'resources', 'reservations', 'devices'];
  const cdiNames = (service.devices ?? []).flatMap((device) => cdiNameOf(device) ?? []);
  const gpus = [
    ...(cdiNames.length === 0 ? [] : [{ driver: 'cdi', ids: cdiNames }]),
    ...(service.gpus ?? []).flatMap((gpu, index) => toGpu(gpu, [...path, 'gpus', index], context)),
    ...(service.deploy?.resources?.reservations?.devices ?? []).flatMap((gpu, index) =>
      toGpu(gpu, [...reserved, index], context),
    ),
  ];
  return gpus.length === 0 ? undefined : gpus;
}

function toGpu(
  { driver, count, device_ids: ids, capabilities = ['gpu'] }: LongGpu,
  path: DocumentPath,
  { report }: StackContext,
): GpuRequest[] {
  if (count !== undefined && ids !== undefined) {
    report({ severity: 'error', path, message: 'set count or device_ids, not both' });
  }
  if (driver === 'cdi' && ids === undefined) {
    const message = 'the cdi driver needs device_ids with fully qualified names, such as nvidia.com/gpu=0';
    report({ severity: 'error', path, message });
  }
  if (driver !== 'cdi' && !capabilities.includes('gpu')) {
    const message = `devices with the capabilities ${capabilities.join(', ').slice(0, 80)} are not supported and are ignored; use gpu, or the cdi driver with device_ids`;
    report({ severity: 'warning', path, message });
    return [];
  }
  return [defined<GpuRequest>({ driver, count: count === 'all' ? undefined : count, ids })];
}
