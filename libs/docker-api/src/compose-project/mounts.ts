import { defined, parseBytes } from '@skep/kernel';
import { STACK_LABEL, TmpfsOption, type ContainerSpec, type Mount } from '@skep/model';

import { orOmit } from '../body.ts';
import { mountFromDocker, type DockerMount } from '../mount.ts';
import type { Container, MountPoint, Project } from './inspect.ts';
import { escapeTemplate, type ProjectService, type Report } from './project-service.ts';

const DEFAULT_SHM_BYTES = 64 * 1024 * 1024;

/**
 * Converts the mounts that a container has. Docker lists those of `volumes_from` and of the image's `VOLUME` too, with
 * the names of anonymous volumes.
 */
export function mountsOf(
  service: ProjectService,
  project: Project,
): Pick<ContainerSpec, 'mounts' | 'imageMounts'> {
  const { container, report } = service;
  const tmpfs = tmpfsMountsOf(service);
  const requests = requestedMounts(container, project.containers);
  const points = container.Mounts.filter(
    ({ Type, Destination }) => Type !== 'tmpfs' && !tmpfs.some(({ target }) => target === Destination),
  ).toSorted((a, b) => (a.Destination < b.Destination ? -1 : 1));
  const requestOf = ({ Destination }: MountPoint): DockerMount | undefined =>
    requests.find(({ Target = '' }) => cleanPath(Target) === Destination);
  const mounts = points.flatMap((point): Mount[] => {
    if (point.Type === 'bind' || point.Type === 'volume') {
      const options = mountFromDocker({ ...requestOf(point), Type: point.Type });
      return [
        point.Type === 'bind' ? bindOf(point, options, report) : volumeOf(point, options, service, project),
      ];
    }
    if (point.Type !== 'image') {
      report.blocker(
        `has a mount of type ${point.Type} at ${point.Destination}, which is not supported; use a volume or a bind mount`,
      );
    }
    return [];
  });
  const imageMounts = points
    .filter(({ Type }) => Type === 'image')
    .map((point) => ({
      image: requestOf(point)?.Source ?? point.Name ?? '',
      target: escapeTemplate(point.Destination),
      subpath: requestOf(point)?.ImageOptions?.Subpath,
    }));
  const all = [...mounts, ...tmpfs];
  const { ShmSize: sizeBytes = DEFAULT_SHM_BYTES, IpcMode } = container.HostConfig;
  if (
    sizeBytes !== DEFAULT_SHM_BYTES &&
    IpcMode !== 'host' &&
    !all.some(({ target }) => target === '/dev/shm')
  ) {
    all.push({ type: 'tmpfs', target: '/dev/shm', tmpfs: { sizeBytes } });
  }
  return {
    mounts: orOmit(all.map((mount) => ({ ...mount, target: escapeTemplate(mount.target) }))),
    imageMounts: orOmit(imageMounts),
  };
}

const cleanPath = (path: string): string => path.replace(/(?<=.)\/$/, '');

/** Returns the requests that hold the options of a container's mounts, followed by those of its `volumes_from`. */
function requestedMounts(container: Container, containers: readonly Container[]): DockerMount[] {
  const { Mounts = [], VolumesFrom = [] } = container.HostConfig;
  const references = new Set(VolumesFrom.map((reference) => reference.split(':')[0]));
  const others = containers.filter((other) => other !== container);
  const sources = others.filter(({ Id, Name }) => references.has(Id) || references.has(Name));
  return [...Mounts, ...sources.flatMap((source) => requestedMounts(source, others))];
}

/** A missing source is never created: on another node, an empty directory would hide that the data is missing. */
function bindOf(point: MountPoint, { bind }: Mount, report: Report): Mount {
  const { Source: source = '', Propagation: propagation } = point;
  if (/(?:^|,)z(?:,|$)/i.test(point.Mode)) {
    report.difference(
      `has Docker relabel ${source} for SELinux, which is not supported; label it with chcon`,
    );
  }
  if (/^(?:\/var)?\/run\/docker\.sock$|^\/var\/lib\/docker(?:\/|$)/.test(source)) {
    report.difference(
      `mounts ${source} to access Docker, but the containers will run on Skep; check that it still finds them`,
    );
  }
  return {
    type: 'bind',
    source: escapeTemplate(source),
    target: point.Destination,
    readOnly: orOmit(!point.RW),
    bind: orOmit(
      defined({
        propagation: propagation === 'rprivate' ? undefined : propagation,
        nonRecursive: bind?.nonRecursive,
        submounts: bind?.submounts,
      }),
    ),
  };
}

function volumeOf(point: MountPoint, { volume }: Mount, service: ProjectService, project: Project): Mount {
  const { Name: source = '', Destination: target, Driver: driver = 'local' } = point;
  const { running, report } = service;
  const isShared = running.every(({ Mounts }) =>
    Mounts.some(({ Name, Destination }) => Name === source && Destination === target),
  );
  if (!isShared) {
    report.blocker(
      `has a separate volume at ${target} in each replica, and only one can be kept; scale it to 1, or mount a named volume or a tmpfs there`,
    );
  }
  if (driver !== 'local') {
    report.difference(`mounts volume ${source} of the driver ${driver}; install that plugin on the node`);
  }
  // Other volumes are external, or have an explicit name that another project may use too.
  const isOwned = source.startsWith(`${project.name}_`) || /^[0-9a-f]{64}$/.test(source);
  return {
    type: 'volume',
    source,
    target,
    readOnly: orOmit(!point.RW),
    volume: {
      noCopy: volume?.noCopy ?? orOmit(point.Mode.split(',').includes('nocopy')),
      subpath: volume?.subpath,
      labels: isOwned ? { ...volume?.labels, [STACK_LABEL]: project.name } : undefined,
      driver: volume?.driver?.name ? volume.driver : driver === 'local' ? undefined : { name: driver },
    },
  };
}

function tmpfsMountsOf({ container, report }: ProjectService): Mount[] {
  const { Mounts = [], Tmpfs = {} } = container.HostConfig;
  const long = Mounts.filter(({ Type }) => Type === 'tmpfs').map((mount) => mountFromDocker(mount));
  const short = Object.entries(Tmpfs).map(([target, options]) => shortTmpfs(target, options, report));
  return [...long, ...short].map((mount) => ({
    type: 'tmpfs',
    target: cleanPath(mount.target),
    readOnly: mount.readOnly,
    tmpfs: orOmit(defined({ ...mount.tmpfs, options: orOmit(mount.tmpfs?.options) })),
  }));
}

/** Every tmpfs is `noexec`, `nosuid` and `nodev` by default, as in Docker. */
function shortTmpfs(target: string, text: string, report: Report): Mount {
  const tmpfs: NonNullable<Mount['tmpfs']> = {};
  const options = text.split(',');
  for (const option of options) {
    const [name, value = ''] = option.split('=');
    const size = parseBytes(value);
    if (TmpfsOption.safeParse(option).success) {
      (tmpfs.options ??= []).push(option);
    } else if (name === 'size' && size.ok) {
      tmpfs.sizeBytes = size.value;
    } else if (name === 'mode' && /^[0-7]+$/.test(value)) {
      tmpfs.mode = Number.parseInt(value, 8);
    } else if (!/^(?:r[ow]|no(?:exec|suid|dev)|defaults|)$/.test(option)) {
      report.difference(
        `mounts the tmpfs ${target} with the option ${option}, which is not supported; check that the service works without it`,
      );
    }
  }
  return { type: 'tmpfs', target, readOnly: orOmit(options.includes('ro')), tmpfs };
}
