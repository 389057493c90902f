import { join } from 'node:path';

/**
 * Where one host's engine keeps its things. Everything under `dataRoot` lasts; everything under `runRoot` is of one boot.
 * Asked many times in each start: `join` would look at every character anew.
 */
export class EnginePaths {
  readonly dataRoot: string;
  readonly runRoot: string;

  constructor(dataRoot: string, runRoot: string) {
    this.dataRoot = join(dataRoot, 'engine');
    this.runRoot = join(runRoot, 'engine');
  }

  get images(): string {
    // Short on purpose: the paths of all layers of a container must fit into one page of mount options.
    return this.dataRoot;
  }

  get database(): string {
    return `${this.dataRoot}/state.db`;
  }

  get containers(): string {
    return `${this.dataRoot}/containers`;
  }

  /** The layer between image and changes of each container; its path is short as those of the layers are. */
  get initLayer(): string {
    return `${this.dataRoot}/init`;
  }

  get scratch(): string {
    return `${this.dataRoot}/scratch`;
  }

  /** The index of the build cache, cache mounts, and the files of running builds. */
  get builds(): string {
    return `${this.dataRoot}/builds`;
  }

  get exits(): string {
    return `${this.runRoot}/exits`;
  }

  get bundles(): string {
    return `${this.runRoot}/bundles`;
  }

  get execs(): string {
    return `${this.runRoot}/execs`;
  }

  /** A ramfs with the content of secrets and configs. */
  get secrets(): string {
    return `${this.runRoot}/files`;
  }

  /** Where directories are mounted for a moment with other owners. */
  get mapped(): string {
    return `${this.runRoot}/mapped`;
  }

  /** Where the files of images are mounted for people who take them out. */
  get views(): string {
    return `${this.runRoot}/views`;
  }

  runtimeState(runtime: string): string {
    return `${this.runRoot}/${runtime}`;
  }

  /** Links to programs that are started out of memory. */
  get sealed(): string {
    return `${this.runRoot}/sealed`;
  }

  container(id: string): ContainerPaths {
    const root = `${this.containers}/${id}`;
    const bundle = `${this.bundles}/${id}`;
    return {
      root,
      upper: `${root}/upper`,
      work: `${root}/work`,
      merged: `${root}/merged`,
      log: `${root}/container.log`,
      hosts: `${root}/hosts`,
      hostname: `${root}/hostname`,
      resolvConf: `${root}/resolv.conf`,
      bundle,
      shm: `${bundle}/shm`,
      files: `${this.secrets}/${id}`,
      userNamespace: `${bundle}/user-namespace`,
      mapped: `${this.mapped}/${id}`,
    };
  }
}

export interface ContainerPaths {
  readonly root: string;
  readonly upper: string;
  readonly work: string;
  readonly merged: string;
  readonly log: string;
  readonly hosts: string;
  readonly hostname: string;
  readonly resolvConf: string;
  readonly bundle: string;
  readonly shm: string;
  readonly files: string;
  /** Keeps the container's user namespace until its process is in it. */
  readonly userNamespace: string;
  /** The engine's files with the container's owners, while its root is being mounted. */
  readonly mapped: string;
}
