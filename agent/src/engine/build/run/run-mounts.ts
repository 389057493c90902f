import { hash } from 'node:crypto';
import { chmodSync, chownSync, writeFileSync } from 'node:fs';

import { SwarmError, present } from '@skep/kernel';
import { resolveInRoot } from '@skep/oci/confined';

import type { FileAccess, Mount } from '../../dockerfile/build-plan.ts';
import type { OciMount } from '../../runtime/oci-types.ts';
import { cacheKey } from '../cache/cache-key.ts';
import { memoized, type Build } from '../session/build.ts';
import { forwardSshAgent } from '../session/ssh-socket.ts';
import type { OpenedInput } from '../sources/step-inputs.ts';

const SECRET_BYTES_MAX = 1024 * 1024;
const ROOT = { uid: 0, gid: 0 };

type Credential = Extract<Mount, { type: 'secret' | 'ssh' }>;

/** Prepares the mounts of one RUN step. No source path leads through a directory that a running step can change. */
export class RunMounts {
  readonly mounts: OciMount[] = [];
  /** Secrets that are passed as environment variables. */
  readonly env: string[] = [];
  /** The caches that the step needs exclusively. */
  readonly locks: string[] = [];
  readonly #build: Build;
  readonly #directory: string;
  readonly #inputs: readonly OpenedInput[];

  /** `directory` must be in memory. */
  constructor(build: Build, directory: string, inputs: readonly OpenedInput[]) {
    this.#build = build;
    this.#directory = directory;
    this.#inputs = inputs;
  }

  async add(mount: Mount, noCache: boolean): Promise<void> {
    switch (mount.type) {
      case 'bind': {
        const { lower, selection } = present(this.#inputs[mount.input], 'the input of a mount');
        // Also if it is read-only: crun creates nested mount points in the source, which later builds reuse.
        const tree = this.#build.workspace.mountWritable(lower).merged;
        this.#bind(resolveInRoot(tree, selection.path), mount.target, mount.isReadOnly);
        return;
      }
      case 'tmpfs': {
        const size = mount.sizeBytes > 0 ? [`size=${mount.sizeBytes}`] : [];
        const options = ['nosuid', mount.isReadOnly ? 'ro' : 'rw', ...size];
        this.mounts.push({ destination: mount.target, type: 'tmpfs', source: 'tmpfs', options });
        return;
      }
      case 'script':
        this.addFile(mount.target, mount.content, { ...ROOT, mode: 0o755 });
        return;
      case 'cache':
        return this.#addCache(mount, noCache);
      case 'secret':
        return this.#addSecret(mount);
      case 'ssh':
        return this.#addAgent(mount);
    }
  }

  addFile(target: string, content: string | Uint8Array, access: FileAccess, isReadOnly = true): void {
    const path = this.#newPath();
    writeFileSync(path, content);
    setAccess(path, access);
    this.#bind(path, target, isReadOnly);
  }

  async #addCache(mount: Extract<Mount, { type: 'cache' }>, noCache: boolean): Promise<void> {
    const { cacheMounts, usedMounts, emptiedMounts, isInUse, workspace, files, signal } = this.#build;
    const seed = this.#inputs[mount.input ?? -1];
    const { id: name, target, uid, gid, mode } = mount;
    // As in Docker, another owner, mode or initial content gives another cache.
    const isPlain = seed === undefined && uid === 0 && gid === 0 && mode === 0o755;
    const content = seed && (await files.run('digest', seed, signal));
    const key = isPlain ? hash('sha256', name) : cacheKey(name, uid, gid, mode, content);
    // A scoped ID is longer, so it never equals that of one of the host's caches.
    const { cacheScope } = this.#build.request;
    const id = cacheScope === undefined ? key.slice(0, 16) : cacheKey(cacheScope, key).slice(0, 32);
    const create = async (): Promise<string> => {
      const root = workspace.newDirectory();
      if (seed !== undefined) {
        await files.run(
          'copy',
          { ...seed, to: { root, destination: '/', owner: undefined, chmod: '' } },
          signal,
        );
      }
      setAccess(root, mount);
      return root;
    };
    const open = (): Promise<string> => {
      usedMounts.set(id, `cached mount ${target} with id ${JSON.stringify(name)}`);
      return cacheMounts.open(id, create);
    };
    // A cache that is in use cannot be emptied, so this build gets a temporary one.
    const empty = async (): Promise<string> =>
      (await cacheMounts.remove(id, workspace.newPath(), isInUse)) ? open() : create();
    const directory = await (noCache
      ? memoized(emptiedMounts, id, empty)
      : (emptiedMounts.get(id) ?? open()));
    this.locks.push(...(mount.sharing === 'shared' ? [] : [id]));
    this.#bind(directory, target, mount.isReadOnly);
  }

  async #addSecret(mount: Credential): Promise<void> {
    const { id, env, target } = mount;
    const value = await this.#build.request.secret?.(id);
    if (value === undefined) {
      rejectIfRequired(mount, `secret ${id}: not found. Pass it with --secret id=${id},src=FILE`);
      return;
    }
    if (value.length > SECRET_BYTES_MAX) {
      throw new SwarmError('too_large', `the secret ${JSON.stringify(id)} is larger than 1 MiB`);
    }
    if (env !== '') {
      this.env.push(`${env}=${Buffer.from(value).toString()}`);
    }
    if (target !== '') {
      this.addFile(target, value, mount);
    }
  }

  async #addAgent(mount: Credential): Promise<void> {
    const { id, target } = mount;
    const connect = await this.#build.request.sshAgent?.(id);
    if (connect === undefined) {
      rejectIfRequired(mount, `no SSH key "${id}" forwarded from the client. Pass it with --ssh ${id}`);
      return;
    }
    const path = this.#newPath();
    this.#build.workspace.defer(await forwardSshAgent(path, connect));
    setAccess(path, mount);
    this.#bind(path, target, false);
  }

  #newPath(): string {
    return `${this.#directory}/${this.mounts.length}`;
  }

  #bind(source: string, destination: string, isReadOnly: boolean): void {
    this.mounts.push({
      destination,
      type: 'bind',
      source,
      options: ['bind', 'rprivate', isReadOnly ? 'ro' : 'rw'],
    });
  }
}

function setAccess(path: string, { uid, gid, mode }: FileAccess): void {
  chownSync(path, uid, gid);
  chmodSync(path, mode);
}

function rejectIfRequired({ isRequired }: Credential, message: string): void {
  if (isRequired) {
    throw new SwarmError('failed_precondition', message);
  }
}
