import { formatBytes, sha256Hex } from '@skep/kernel';
import { CONFIG_BYTES_MAX, SECRET_BYTES_MAX, STACK_LABEL, type FileTarget } from '@skep/model';

import { normalizePath } from '../files/stack-files.ts';
import type { ListedFile } from '../files/listing.ts';
import type { PayloadSpec } from './payloads.ts';
import { scopedName, type StackContext } from './stack-scope.ts';

/** On a config or secret that a mounted file was made: who owns it, what they may do, and where it lay. */
export const FILE_LABEL = 'skep.file';

/** Files that a stack brings, for all its services together: they are written to the cluster as one change. */
const BROUGHT_FILES_MAX = 100;
const BROUGHT_BYTES_MAX = 1024 * 1024;

export const NOT_ALONG = 'it was not found next to the Compose file, or not sent with it';

type PayloadKind = 'secrets' | 'configs';

/** A file of the stack in the containers of a service. */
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

/** The configs and secrets that mounted files become. */
export class BroughtFiles {
  readonly #byPath = new Map<string, Brought>();

  of(kind: PayloadKind): PayloadSpec[] {
    return [...this.#byPath.values()].filter((one) => one.kind === kind).map(({ payload }) => payload);
  }

  /** Brings the files of `root` to `target`; else says why they stay where they are, and brings none. */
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

  /** `conf.d/site.conf` as `shop_conf.d_site.conf`; with a hash where that is too long, or stands for another file. */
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

/** Former versions get a number behind it. */
const NAME_LENGTH_MAX = 59;

type Owner = Omit<FileTarget, 'name'>;
type Rights = Pick<ListedFile, 'mode'>;

export const isPrivate = ({ mode }: Rights): boolean => (mode & 0o004) === 0;
const bytesMaxOf = (rights: Rights): number => (isPrivate(rights) ? SECRET_BYTES_MAX : CONFIG_BYTES_MAX);

/** Whose files they are differs from one person who deploys to the next: it counts for private ones alone. */
function ownerOf(rights: Omit<ListedFile, 'path' | 'size'>): Owner {
  return isPrivate(rights)
    ? { uid: String(rights.uid), gid: String(rights.gid), mode: rights.mode & 0o555 }
    : { uid: '0', gid: '0', mode: (rights.mode & 0o111) === 0 ? 0o444 : 0o555 };
}

/** The files that a stack has of an earlier deploy, by the labels of its secrets and configs. */
export function formerFiles(kept: ReadonlyMap<string, string | undefined>): ListedFile[] {
  return [...kept.values()].flatMap((label) => {
    const [, mode, uid, gid, path] = /^([0-7]+):(\d+):(\d+):([^]+)$/.exec(label ?? '') ?? [];
    return path === undefined
      ? []
      : [{ path, size: 1, mode: Number.parseInt(mode ?? '', 8), uid: Number(uid), gid: Number(gid) }];
  });
}
