import type { Mount } from '@skep/model';

import type { DocumentPath } from '../diagnostics/diagnostics.ts';
import type { ListedFile } from '../files/listing.ts';
import { normalizePath } from '../files/stack-files.ts';
import { isPrivate, NOT_FOUND_REASON, TOO_MANY_FILES_REASON, type BundledFile } from './bundled-files.ts';
import type { Writer } from './data-directories.ts';
import { checkConfiguredDirectories, locationFinding } from './directory-findings.ts';
import { baseVariableOf, canonicalSource, checkoutPathOf, type RelativeBind } from './directory-locations.ts';
import type { StackContext } from './stack-context.ts';

interface RelativeMount extends Mount {
  readonly source: string;
}

interface MountRequest {
  readonly path: DocumentPath;
  /** The explicit access mode, if the Compose file has one. */
  readonly access: 'ro' | 'rw' | undefined;
}

interface ConvertedMount {
  readonly mounts: readonly Mount[];
  readonly bundled: readonly BundledFile[];
}

/**
 * Converts a bind mount with a relative source. Configuration is bundled into the stack: read-only mounts, and single
 * world-readable text files. Data is not: it becomes a host path, which is the same on every node.
 */
export function convertRelativeMount(
  mount: RelativeMount,
  request: MountRequest,
  context: StackContext,
): ConvertedMount {
  const isData = request.access === 'rw' || writerOf(mount.source, context) !== undefined;
  const bundled = isData ? '' : bundle(mount, request, context);
  return typeof bundled === 'string'
    ? { mounts: [toHostMount(mount, { request, hostPathReason: bundled }, context)], bundled: [] }
    : bundled;
}

/** Records the paths that services write to. It runs before any service is translated, because it affects all of them. */
export function findDataDirectories(binds: readonly RelativeBind[], context: StackContext): void {
  const { data, files, locations } = context;
  checkConfiguredDirectories(binds, context);
  const writers = [
    ...binds.filter(({ access }) => access === 'rw'),
    ...binds.filter(
      ({ access, source }) =>
        access === undefined && (locations.has(source) || whyWritable(source, context) !== undefined),
    ),
  ];
  // Data can outlive its writer. Files in the checkout take precedence, because `:ro` asks to copy them.
  const readers = binds.filter(
    ({ access, source }) =>
      access === 'ro' &&
      (locations.isConfigured(source) ||
        (locations.has(source) && files.list(source)?.some(({ size }) => size > 0) !== true)),
  );
  for (const { service, source, access } of [...writers, ...readers]) {
    const path = hostPathOf(source, context);
    const isReadOnly = access === 'ro';
    if (path !== undefined && (!isReadOnly || data.writerOf(path) === undefined)) {
      data.addWriter({ service, path, isReadOnly });
    }
  }
  // A stack without host paths must not depend on the variables.
  for (const { source } of writers.length + readers.length === 0 ? [] : binds) {
    const path = hostPathOf(source, context);
    if (path !== undefined) {
      data.addReader(path);
      data.addSource(canonicalSource(source), path);
    }
  }
}

/** Returns the absolute path of a relative or `~` source, or undefined if it is new and has no base. */
function hostPathOf(
  source: string,
  { locations, variable }: Pick<StackContext, 'locations' | 'variable'>,
): string | undefined {
  // Always reads the variable, so that it is stored for paths that are added later.
  const inCheckout = checkoutPathOf(source, variable);
  return locations.candidates(source)[0] ?? inCheckout;
}

function writerOf(source: string, { data, locations, variables }: StackContext): Writer | undefined {
  const path = hostPathOf(source, { locations, variable: (name) => variables[name] });
  return path === undefined ? undefined : data.writerOf(path);
}

/** Why a mount without `:ro` or `:rw` is a writable host path. Empty if it does not exist yet; undefined if it is copied. */
function whyWritable(text: string, context: StackContext): string | undefined {
  const source = normalizePath(text);
  const listed = context.files.list(source);
  if (listed === undefined) {
    return '';
  }
  const [first] = listed;
  return whyData(first?.path === '' ? first : undefined, source, context);
}

/** Files that only keep a directory in Git. */
const PLACEHOLDER = /^\.(?:git)?keep$/;

/** Bundles the files of a mount into the stack, or returns the reason why it stays a host path. */
function bundle(
  mount: RelativeMount,
  { path, access }: MountRequest,
  context: StackContext,
): ConvertedMount | string {
  const source = normalizePath(mount.source);
  const listed = context.files.list(source);
  if (listed === undefined) {
    return NOT_FOUND_REASON;
  }
  const [first] = listed;
  const isDirectory = first?.path !== '';
  const dataReason = access === 'ro' ? undefined : whyData(isDirectory ? undefined : first, source, context);
  if (dataReason !== undefined) {
    return dataReason;
  }
  const files = listed.filter((file) => file.size > 0 || !PLACEHOLDER.test(file.path));
  const isIncomplete = listed.some(({ hasMore }) => hasMore === true);
  if (isIncomplete || files.every(({ size }) => size === 0)) {
    return isIncomplete ? TOO_MANY_FILES_REASON : 'it is empty';
  }
  const target = normalizePath(mount.target);
  const bundled = context.bundled.add(files, { root: source, target }, context);
  if (typeof bundled === 'string') {
    return bundled;
  }
  if (access === undefined) {
    const message = `${mount.source} is copied into the stack and is read-only; add :ro to confirm, or :rw for a host path`;
    const summary =
      'these files are copied into the stack and are read-only (add :ro to confirm, or :rw for a host path)';
    context.report({ severity: 'warning', path, message, group: { summary, subject: mount.source } });
  }
  // A tmpfs hides the image's files in the directory, as the bind mount would.
  const cover: Mount = { type: 'tmpfs', target, readOnly: true, tmpfs: { mode: 0o755 } };
  return { mounts: isDirectory ? [cover] : [], bundled };
}

/**
 * Guesses whether a mount without `:ro` or `:rw` is data. Returns the reason if so, and undefined for configuration.
 */
function whyData(file: ListedFile | undefined, source: string, { files }: StackContext): string | undefined {
  if (file === undefined) {
    return 'it is a directory and may hold data; add :ro to copy its files into the stack';
  }
  if (file.size === 0) {
    return 'it is empty, so it is treated as a data file';
  }
  if (isPrivate(file)) {
    return 'it is not world-readable; add :ro to copy it into the stack as a secret';
  }
  if (files.isDeployed(source)) {
    return undefined;
  }
  // The client sends the content of a listed text file, but not of a data file.
  const bytes = file.size > TEXT_BYTES_MAX ? undefined : files.peek(source);
  return bytes !== undefined && isText(bytes)
    ? undefined
    : 'it is binary or larger than 1 MiB; add :ro to copy it into the stack';
}

/** A larger file is not inspected. */
const TEXT_BYTES_MAX = 1024 * 1024;

function isText(bytes: Uint8Array): boolean {
  try {
    return !new TextDecoder('utf-8', { fatal: true }).decode(bytes).includes('\0');
  } catch {
    return false;
  }
}

function toHostMount(
  mount: RelativeMount,
  { request, hostPathReason }: { readonly request: MountRequest; readonly hostPathReason: string },
  context: StackContext,
): Mount {
  const { source } = mount;
  const { path } = request;
  const absolute = hostPathOf(source, context);
  if (absolute === undefined) {
    const reason =
      hostPathReason === '' && request.access === undefined ? whyWritable(source, context) : hostPathReason;
    const message = describeUnsent(source, request.access === 'rw' ? WRITABLE : reason);
    context.report({ severity: 'error', path, message });
    return { ...mount, source: '/' };
  }
  if (mount.readOnly !== true) {
    // Adds only a text file that did not fit into the stack; findDataDirectories has found all others.
    context.data.addWriter({ service: String(path[1]), path: absolute });
    context.data.addSource(canonicalSource(source), absolute);
  }
  const finding = locationFinding(source, path, context);
  if (finding !== undefined) {
    context.report(finding);
    return { ...mount, source: absolute };
  }
  const message = describeHostPath(mount, { request, hostPathReason, absolute }, context);
  const writer = context.data.writerOf(absolute)?.service;
  const detail =
    writer === undefined ? `: ${hostPathReason}` : writer === path[1] ? '' : `: ${writer} writes to it`;
  const summary =
    writer === undefined
      ? 'these paths cannot be copied into the stack, so each node that runs the service needs them'
      : 'these host paths pin their services to the node that has them (add :ro to copy configuration into the stack)';
  context.report({
    severity: 'warning',
    path,
    message,
    group: { summary, subject: `${source} (${String(path[1])}${detail})` },
  });
  return { ...mount, source: absolute };
}

const WRITABLE = 'it is writable; add :ro to copy it into the stack';

/** Why a relative path can be neither sent with the stack nor used as a host path. */
function describeUnsent(source: string, hostPathReason = ''): string {
  const reason =
    hostPathReason === '' || hostPathReason === NOT_FOUND_REASON
      ? 'it was not found (Git sync cannot use submodules)'
      : hostPathReason;
  return `"${source}" cannot be sent with the stack: ${reason}. For a host path, write an absolute path or set the variable ${baseVariableOf(source)} to an absolute directory on the nodes. For data, you can also use a named volume`;
}

function describeHostPath(
  mount: RelativeMount,
  {
    request,
    hostPathReason,
    absolute,
  }: { readonly request: MountRequest; readonly hostPathReason: string; readonly absolute: string },
  context: StackContext,
): string {
  const service = String(request.path[1]);
  const ifMissing = mount.bind?.createMountpoint === true ? 'is created if it is missing' : 'must exist';
  const withReason = (text: string, reason = ''): string => (reason === '' ? text : `${text}: ${reason}`);
  const writer = context.data.writerOf(absolute);
  if (writer === undefined) {
    return withReason(
      `${absolute} is a host path on each node that runs ${service}, and ${ifMissing}`,
      hostPathReason,
    );
  }
  const text = `${absolute} is a host path that pins ${service} to the node that has it, and ${ifMissing}`;
  if (writer.isReadOnly === true) {
    return text;
  }
  if (mount.readOnly === true || writer.service !== service || writer.path !== absolute) {
    return withReason(text, `${writer.service} writes to ${writer.path === absolute ? 'it' : writer.path}`);
  }
  return withReason(
    text,
    hostPathReason === '' && request.access === undefined
      ? whyWritable(mount.source, context)
      : hostPathReason,
  );
}
