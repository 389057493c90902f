import type { DocumentPath, Report } from '../diagnostics/diagnostics.ts';
import type { ComposeFile, ComposeService, LongVolume } from '../shape/compose-file.ts';
import { targetOf } from './short-syntax.ts';
import { lastOfEach } from './stack-context.ts';

type Volume = string | LongVolume;

const API_SOCKET = '/var/run/docker.sock:/var/run/docker.sock';

/** Adds the mounts that `volumes_from` and `use_api_socket` imply to the `volumes` of each service. */
export function withImpliedVolumes(file: ComposeFile, report: Report): ComposeFile {
  const resolved = new Map<string, Volume[]>();
  const volumesOf = (key: string, service: ComposeService): Volume[] => {
    const cached = resolved.get(key);
    if (cached !== undefined) {
      return cached;
    }
    const { volumes = [], volumes_from: references = [] } = service;
    // Ends the recursion if services refer to each other.
    resolved.set(key, volumes);
    const implied = references.flatMap((reference, index) => {
      const [name = '', mode] = reference.split(':');
      const other = file.services?.get(name);
      const shared =
        other === undefined
          ? undefined
          : volumesOf(name, other).filter((volume) => typeof volume === 'string' || volume.type !== 'tmpfs');
      checkShared(name, shared, { path: ['services', key, 'volumes_from', index], report });
      return (shared ?? []).map((volume) => (mode === 'ro' ? readOnly(volume) : volume));
    });
    if (service.use_api_socket === true) {
      implied.push(API_SOCKET);
      const message =
        'the Docker socket is mounted without your registry credentials; pass them as a secret if the program needs them';
      report({ severity: 'warning', path: ['services', key, 'use_api_socket'], message });
    }
    const taken = new Set(volumes.map(targetOf));
    const all = [
      ...volumes,
      ...lastOfEach(implied, targetOf).filter((volume) => !taken.has(targetOf(volume))),
    ];
    resolved.set(key, all);
    return all;
  };
  const services = [...(file.services ?? [])].map(
    ([key, service]) => [key, { ...service, volumes: volumesOf(key, service) }] as const,
  );
  return { ...file, services: new Map(services) };
}

function checkShared(
  name: string,
  shared: readonly Volume[] | undefined,
  { path, report }: { path: DocumentPath; report: Report },
): void {
  if (shared === undefined) {
    report({
      severity: 'error',
      path,
      message: `volumes_from: "${name}" is not a service of this stack; mount the volume by its name`,
    });
  } else if (shared.length === 0 || shared.some(isAnonymous)) {
    report({
      severity: 'error',
      path,
      message: `volumes_from: anonymous volumes cannot be shared; give ${name} a named volume for each path`,
    });
  } else {
    const message =
      'volumes_from shares only what is listed under volumes; add a named volume for each VOLUME of the image';
    report({ severity: 'warning', path, isDangerous: true, message });
  }
}

const isAnonymous = (volume: Volume): boolean =>
  typeof volume === 'string' ? !volume.includes(':') : volume.source === undefined;

function readOnly(volume: Volume): Volume {
  if (typeof volume !== 'string') {
    return { ...volume, read_only: true };
  }
  return isAnonymous(volume) ? volume : `${volume}${volume.split(':').length > 2 ? ',' : ':'}ro`;
}
