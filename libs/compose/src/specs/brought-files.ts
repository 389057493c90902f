import { formatBytes, sha256Hex } from '@skep/kernel';
import { CONFIG_BYTES_MAX, SECRET_BYTES_MAX, STACK_LABEL, type FileTarget } from '@skep/model';

import { normalizePath } from '../files/stack-files.ts';
import type { ListedFile } from '../files/listing.ts';
import type { PayloadSpec } from './payloads.ts';
import { scopedName, type StackContext } from './stack-scope.ts';

/** The label of a config or secret that was created from a mounted file: `mode:uid:gid:path`. */
export const FILE_LABEL = 'skep.file';

/** Limits on the bundled files of all services together, because they are written to the cluster as one change. */
const BROUGHT_FILES_MAX = 100;
const BROUGHT_BYTES_MAX = 1024 * 1024;

export const NOT_ALONG = 'it was not found next to the Compose file, or not sent with it';

type PayloadKind = 'secrets' | 'configs';

/** A reference from a service's containers to a bundled file. */
export interface BroughtFile {
  readonly kind: PayloadKind;
  readonly name: string;
  readonly file: FileTarget;
}

interface Brought {
  readonly kind: PayloadKind;
  readonly payload: PayloadSpec;
  readonly size: number;
}

/** Collects the mounted files that are bundled into a stack as configs and secrets. */
export class BroughtFiles {
  readonly #byPath = new Map<string, Brought>();

  of(kind: PayloadKind): PayloadSpec[] {
    return [...this.#byPath.values()].filter((one) => one.kind === kind).map(({ payload }) => payload);
  }

  /** Bundles all files of `root` for mounting at `target`, or bundles none and returns the reason. */
  add(
    files: readonly ListedFile[],
    { root, target }: { readonly root: string; readonly target: string },
    context: StackContext,
  ): readonly BroughtFile[] | string {
    const wanted = files.map((file) => ({ ...file, full: normalizePath(`${root}/${file.path}`) }));
    const problem = this.#tooMuch(wanted);
    if (problem !== undefined) {
      return problem;
    }
    const { files: shelf } = context;
    if (wanted.filter(({ full }) => shelf.look(full) === undefined && !shelf.isFormer(full)).length > 0) {
      return NOT_ALONG;
    }
    return wanted.map(({ full, path, size, ...rights }) => {
      const owner = ownerOf(rights);
      const kind = isPrivate(rights) ? 'secrets' : 'configs';
      const known = this.#byPath.get(full);
      const payload = known?.payload ?? this.#payloadOf(full, { kind, owner }, context);
      this.#byPath.set(full, { kind, payload, size });
      const name = path === '' ? target : `${target === '/' ? '' : target}/${path}`;
      return { kind, name: payload.name, file: { name, ...owner } };
    });
  }

  #tooMuch(wanted: readonly { readonly full: string; readonly size: number; readonly mode: number }[]) {
    const large = wanted.find(({ size, ...rights }) => size >= bytesMaxOf(rights));
    if (large !== undefined) {
      return `${large.full} exceeds the ${formatBytes(bytesMaxOf(large))} limit of a ${isPrivate(large) ? 'secret' : 'config'}`;
    }
    const sizes = new Map([...this.#byPath].map(([path, { size }]) => [path, size]));
    wanted.forEach(({ full, size }) => sizes.set(full, size));
    const bytes = [...sizes.values()].reduce((sum, size) => sum + size, 0);
    return sizes.size > BROUGHT_FILES_MAX || bytes > BROUGHT_BYTES_MAX
      ? `the stack would exceed its limit of ${String(BROUGHT_FILES_MAX)} copied files or ${formatBytes(BROUGHT_BYTES_MAX)}`
      : undefined;
  }

  #payloadOf(
    path: string,
    { kind, owner }: { readonly kind: PayloadKind; readonly owner: Owner },
    context: StackContext,
  ): PayloadSpec {
    const { stackName, files } = context;
    const name = this.#nameOf(path, kind, context);
    const rights = [owner.mode.toString(8), owner.uid, owner.gid].join(':');
    const labels = { [FILE_LABEL]: `${rights}:${path}`, [STACK_LABEL]: stackName };
    const data = files.take(path);
    return data === undefined ? { name, labels, isKept: true } : { name, labels, data };
  }

  /** Maps `conf.d/site.conf` to `shop_conf.d_site.conf`. Adds a hash if the name is too long or already taken. */
  #nameOf(path: string, kind: PayloadKind, { stackName, file }: StackContext): string {
    const plain = path.replace(/[^a-zA-Z0-9.-]+/g, '_').replace(/^[._-]+|[._-]+$/g, '');
    const taken = new Set(this.of(kind).map(({ name }) => name));
    const name = scopedName(stackName, plain);
    if (
      plain !== '' &&
      name.length <= NAME_LENGTH_MAX &&
      !taken.has(name) &&
      file[kind]?.has(plain) !== true
    ) {
      return name;
    }
    const hash = sha256Hex(new TextEncoder().encode(path)).slice(0, 8);
    return `${name.slice(0, NAME_LENGTH_MAX - hash.length - 1)}-${hash}`;
  }
}

/** Leaves space for the numeric suffix of earlier versions. */
const NAME_LENGTH_MAX = 59;

type Owner = Omit<FileTarget, 'name'>;
type Rights = Pick<ListedFile, 'mode'>;

export const isPrivate = ({ mode }: Rights): boolean => (mode & 0o004) === 0;
const bytesMaxOf = (rights: Rights): number => (isPrivate(rights) ? SECRET_BYTES_MAX : CONFIG_BYTES_MAX);

/** Keeps the owner only for private files, because it varies with the user who deploys. */
function ownerOf(rights: Omit<ListedFile, 'path' | 'size'>): Owner {
  return isPrivate(rights)
    ? { uid: String(rights.uid), gid: String(rights.gid), mode: rights.mode & 0o555 }
    : { uid: '0', gid: '0', mode: (rights.mode & 0o111) === 0 ? 0o444 : 0o555 };
}

/** Lists the files of the previous deploy, from the labels of the stack's secrets and configs. */
export function formerFiles(kept: ReadonlyMap<string, string | undefined>): ListedFile[] {
  return [...kept.values()].flatMap((label) => {
    const [, mode, uid, gid, path] = /^([0-7]+):(\d+):(\d+):([^]+)$/.exec(label ?? '') ?? [];
    return path === undefined
      ? []
      : [{ path, size: 1, mode: Number.parseInt(mode ?? '', 8), uid: Number(uid), gid: Number(gid) }];
  });
}
