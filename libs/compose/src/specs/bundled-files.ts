import { formatBytes, sha256Hex } from '@skep/kernel';
import { CONFIG_BYTES_MAX, SECRET_BYTES_MAX, STACK_LABEL, type FileTarget } from '@skep/model';
import { FILE_LABEL } from '@skep/model/stack-label';

import type { ListedFile } from '../files/listing.ts';
import { normalizePath, type StackFiles } from '../files/stack-files.ts';
import type { ComposeFile } from '../shape/compose-file.ts';
import { scopedName } from './names.ts';
import type { PayloadSpec } from './payload-spec.ts';

/** Limits on the bundled files of all services together, because they are written to the cluster as one change. */
const BUNDLED_FILES_MAX = 100;
const BUNDLED_BYTES_MAX = 1024 * 1024;

export const NOT_FOUND_REASON = 'it was not found next to the Compose file, or not sent with it';
export const TOO_MANY_FILES_REASON = `the stack would exceed its limit of ${String(BUNDLED_FILES_MAX)} copied files or ${formatBytes(BUNDLED_BYTES_MAX)}`;

type PayloadKind = 'secrets' | 'configs';

/** A reference from a service's containers to a bundled file. */
export interface BundledFile {
  readonly kind: PayloadKind;
  readonly name: string;
  readonly file: FileTarget;
}

interface BundleContext {
  readonly stackName: string;
  readonly file: ComposeFile;
  readonly files: StackFiles;
}

interface BundleEntry {
  readonly kind: PayloadKind;
  readonly payload: PayloadSpec;
  readonly size: number;
}

/** Collects the mounted files that are bundled into a stack as configs and secrets. */
export class BundledFiles {
  readonly #byPath = new Map<string, BundleEntry>();

  of(kind: PayloadKind): PayloadSpec[] {
    return [...this.#byPath.values()].filter((entry) => entry.kind === kind).map(({ payload }) => payload);
  }

  /** Bundles all files of `root` for mounting at `target`, or bundles none and returns the reason. */
  add(
    files: readonly ListedFile[],
    { root, target }: { readonly root: string; readonly target: string },
    context: BundleContext,
  ): readonly BundledFile[] | string {
    const requested = files.map((file) => ({ ...file, full: normalizePath(`${root}/${file.path}`) }));
    const problem = this.#limitProblem(requested);
    if (problem !== undefined) {
      return problem;
    }
    const { files: stackFiles } = context;
    const missing = requested.filter(
      ({ full, size }) => size > 0 && stackFiles.peek(full) === undefined && !stackFiles.isDeployed(full),
    );
    if (missing.length > 0) {
      return NOT_FOUND_REASON;
    }
    return requested.map(({ full, path, size, ...permissions }) => {
      const owner = ownerOf(permissions);
      const kind = isPrivate(permissions) ? 'secrets' : 'configs';
      const existing = this.#byPath.get(full);
      const payload = existing?.payload ?? this.#payloadOf(full, { kind, owner, size }, context);
      this.#byPath.set(full, { kind, payload, size });
      const name = path === '' ? target : `${target === '/' ? '' : target}/${path}`;
      return { kind, name: payload.name, file: { name, ...owner } };
    });
  }

  #limitProblem(
    requested: readonly { readonly full: string; readonly size: number; readonly mode: number }[],
  ) {
    const large = requested.find(({ size, ...permissions }) => size >= bytesMaxOf(permissions));
    if (large !== undefined) {
      return `${large.full} exceeds the ${formatBytes(bytesMaxOf(large))} limit of a ${isPrivate(large) ? 'secret' : 'config'}`;
    }
    const sizes = new Map([...this.#byPath].map(([path, { size }]) => [path, size]));
    requested.forEach(({ full, size }) => sizes.set(full, size));
    const bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0);
    return sizes.size > BUNDLED_FILES_MAX || bytes > BUNDLED_BYTES_MAX ? TOO_MANY_FILES_REASON : undefined;
  }

  #payloadOf(
    path: string,
    { kind, owner, size }: { readonly kind: PayloadKind; readonly owner: Owner; readonly size: number },
    context: BundleContext,
  ): PayloadSpec {
    const { stackName, files } = context;
    const name = this.#nameOf(path, kind, context);
    const permissions = [owner.mode.toString(8), owner.uid, owner.gid].join(':');
    const labels = { [FILE_LABEL]: `${permissions}:${path}`, [STACK_LABEL]: stackName };
    const data = size === 0 ? new Uint8Array() : files.read(path);
    return data === undefined ? { name, labels, isKept: true } : { name, labels, data };
  }

  /** Maps `conf.d/site.conf` to `shop_conf.d_site.conf`. Adds a hash if the name is too long or already taken. */
  #nameOf(path: string, kind: PayloadKind, { stackName, file }: BundleContext): string {
    const sanitized = path.replace(/[^a-zA-Z0-9.-]+/g, '_').replace(/^[._-]+|[._-]+$/g, '');
    const taken = new Set(this.of(kind).map(({ name }) => name));
    const name = scopedName(stackName, sanitized);
    if (
      sanitized !== '' &&
      name.length <= NAME_LENGTH_MAX &&
      !taken.has(name) &&
      file[kind]?.has(sanitized) !== true
    ) {
      return name;
    }
    const hash = sha256Hex(new TextEncoder().encode(path)).slice(0, 8);
    return `${name.slice(0, NAME_LENGTH_MAX - hash.length - 1)}-${hash}`;
  }
}

/** Leaves space for the numeric suffix that a replaced object gets. */
const NAME_LENGTH_MAX = 59;

type Owner = Omit<FileTarget, 'name'>;
type Permissions = Pick<ListedFile, 'mode'>;

export const isPrivate = ({ mode }: Permissions): boolean => (mode & 0o004) === 0;
const bytesMaxOf = (permissions: Permissions): number =>
  isPrivate(permissions) ? SECRET_BYTES_MAX : CONFIG_BYTES_MAX;

/** Keeps the owner only for private files, because it varies with the user who deploys. */
function ownerOf(permissions: Omit<ListedFile, 'path' | 'size'>): Owner {
  return isPrivate(permissions)
    ? { uid: String(permissions.uid), gid: String(permissions.gid), mode: permissions.mode & 0o555 }
    : { uid: '0', gid: '0', mode: (permissions.mode & 0o111) === 0 ? 0o444 : 0o555 };
}

/** Lists the files of the previous deploy, from the labels of the stack's secrets and configs. */
export function deployedFilesOf(labels: ReadonlyMap<string, string | undefined>): ListedFile[] {
  return [...labels.values()].flatMap((label) => {
    const [, mode, uid, gid, path] = /^([0-7]+):(\d+):(\d+):([^]+)$/.exec(label ?? '') ?? [];
    return path === undefined
      ? []
      : [{ path, size: 1, mode: Number.parseInt(mode ?? '', 8), uid: Number(uid), gid: Number(gid) }];
  });
}
