import { join } from 'node:path';

/**
 * The engine's directory layout. `dataRoot` is persistent, and `runRoot` does not survive a reboot. Paths are
 * concatenated because each start needs many, and `join` would normalize them every time.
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

  /** The layer between each container's image and its changes. The path is short for the same reason. */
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

  /** The undelivered logs of removed containers. */
  get logQueue(): string {
    return `${this.dataRoot}/log-queue`;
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

  /** The files of stopped containers, during a copy. */
  get fileViews(): string {
    return `${this.runRoot}/file-views`;
  }

  /** Temporary ID-mapped mounts. */
  get mapped(): string {
    return `${this.runRoot}/mapped`;
  }

  /** Read-only mounts of images, for exporting their files. */
  get views(): string {
    return `${this.runRoot}/views`;
  }

  runtimeState(runtime: string): string {
    return `${this.runRoot}/${runtime}`;
  }

  /** Links to the in-memory copies of programs. */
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
      jsonLog: `${root}/${id}-json.log`,
      // The globs of log shippers, such as `*.log` and `*log`, must not match these two.
      localLog: `${root}/output.local`,
      spool: `${root}/output.spool`,
      directLog: `${root}/container.log`,
      hosts: `${root}/hosts`,
      hostname: `${root}/hostname`,
      resolvConf: `${root}/resolv.conf`,
      bundle,
      shm: `${bundle}/shm`,
      files: `${this.secrets}/${id}`,
      privateRuntime: `${this.secrets}/${id}/runtime`,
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
  /** The log of the driver `json-file`. */
  readonly jsonLog: string;
  /** The log of the driver `local`, and the cache of the remote drivers. */
  readonly localLog: string;
  /** The file that conmon writes the output to. */
  readonly spool: string;
  /** The log of a container without a spool. */
  readonly directLog: string;
  readonly hosts: string;
  readonly hostname: string;
  readonly resolvConf: string;
  readonly bundle: string;
  readonly shm: string;
  readonly files: string;
  /**
   * For a container with secret variables, a directory in the ramfs for all files that contain its environment: the OCI
   * spec, the runtime's state (crun copies the spec into it), and the process specs of execs.
   */
  readonly privateRuntime: string;
  /** A bind mount that pins the user namespace until the container's process has joined it. */
  readonly userNamespace: string;
  /** ID-mapped mounts of the layers, present only while the root filesystem is being mounted. */
  readonly mapped: string;
}
