import type { SolveRequest } from '@skep/buildkit';
import { SwarmError, defined, stringAt, tryParseJson } from '@skep/kernel';
import { parseBooleanOption } from '@skep/model';

import type { BuildRequest, BuildResources } from '../../engine/api/build-api.ts';
import type { BuildCall } from '../../engine/api/build-report.ts';
import { parseCall } from './build-calls.ts';
import { exportersOf } from './image-exports.ts';

export type ContextLocation =
  /** A client directory, by its name in the session. */
  | { readonly kind: 'local'; readonly name: string }
  /** An archive that the client uploads on request. */
  | { readonly kind: 'upload'; readonly path: string }
  | { readonly kind: 'git' | 'url'; readonly url: string }
  | { readonly kind: 'image'; readonly reference: string }
  /** The result of another target of the same client. */
  | { readonly kind: 'input'; readonly name: string };

/** The options of a Dockerfile build, converted for the engine. */
export interface FrontendOptions {
  readonly call: BuildCall | undefined;
  /** Path of the Dockerfile in its directory. */
  readonly filename: string;
  /** Session name of the Dockerfile's directory. Undefined if the Dockerfile is in a remote context. */
  readonly dockerfileDirectory: string | undefined;
  readonly context: ContextLocation;
  readonly contexts: Readonly<Record<string, ContextLocation>>;
  /** Maps a client directory to the ID of the session that serves it. */
  readonly sessions: Readonly<Record<string, string>>;
  /** One for each option that has no effect. */
  readonly warnings: readonly string[];
  readonly request: Pick<
    BuildRequest,
    | 'buildArgs'
    | 'labels'
    | 'target'
    | 'platform'
    | 'noCache'
    | 'noCacheStages'
    | 'pull'
    | 'extraHosts'
    | 'networkMode'
    | 'cacheFrom'
    | 'resources'
  >;
}

const SESSION_UPLOAD = 'http://buildkit-session/';
const CONTEXT = 'context';
const DOCKERFILE = 'dockerfile';

/** Parses the options of the `dockerfile.v0` frontend. @throws SwarmError for unsupported options. */
export function readFrontendOptions(options: Readonly<Record<string, string>>): FrontendOptions {
  if (options['platform']?.includes(',') === true) {
    const message = 'multi-platform builds are not supported: build once for each --platform';
    throw new SwarmError('unimplemented', message);
  }
  const text = (name: string): string | undefined => (options[name] === '' ? undefined : options[name]);
  const remote = text('context');
  const isRemote = remote !== undefined;
  return {
    call: parseCall(text('requestid')),
    filename: text('filename') ?? 'Dockerfile',
    dockerfileDirectory: text('dockerfilekey') ?? (isRemote ? undefined : DOCKERFILE),
    context: isRemote ? parseContextLocation(remote) : { kind: 'local', name: text('contextkey') ?? CONTEXT },
    contexts: Object.fromEntries(
      // A platform-specific context is named `<name>::<platform>`.
      [...prefixed(options, 'context:')].map(([name, location]) => [
        name.replace(/::.*$/, ''),
        parseContextLocation(location),
      ]),
    ),
    sessions: Object.fromEntries(prefixed(options, 'local-sessionid:')),
    warnings:
      text('cgroup-parent') === undefined
        ? []
        : ['--cgroup-parent is ignored: build steps run under the cgroup set by swarmd --cgroup-parent'],
    request: defined({
      buildArgs: {
        ...('hostname' in options ? { BUILDKIT_SANDBOX_HOSTNAME: options['hostname'] } : {}),
        ...Object.fromEntries(prefixed(options, 'build-arg:')),
      },
      labels: Object.fromEntries(prefixed(options, 'label:')),
      target: text('target'),
      platform: text('platform'),
      noCache: options['no-cache'] === '',
      noCacheStages: listOf(options['no-cache']),
      pull: options['image-resolve-mode'] === 'pull',
      extraHosts: listOf(options['add-hosts']).map((entry) => entry.replace('=', ':')),
      networkMode: text('force-network-mode'),
      cacheFrom: cacheSources(text('cache-imports')),
      resources: resourcesOf(options),
    }),
  };
}

/** The settings that clients send with the Solve request instead of the frontend's options. */
export function solveSettings(
  solve: SolveRequest,
  { buildArgs }: FrontendOptions['request'],
): Pick<BuildRequest, 'buildArgs' | 'allowsHostNetwork' | 'rewritesTimestamps'> {
  const attributes = new Map(exportersOf(solve).flatMap(({ attrs }) => Object.entries(attrs)));
  const epoch = attributes.get('source-date-epoch');
  return {
    buildArgs: { ...buildArgs, ...(epoch === undefined ? {} : { SOURCE_DATE_EPOCH: epoch }) },
    allowsHostNetwork: solve.entitlements.includes('network.host'),
    rewritesTimestamps:
      attributes.get('rewrite-timestamp') === '' ||
      parseBooleanOption(attributes.get('rewrite-timestamp')) === true,
  };
}

/** Returns the options that start with `prefix`, with the prefix removed. */
function prefixed(options: Readonly<Record<string, string>>, prefix: string): Map<string, string> {
  return new Map(
    Object.entries(options).flatMap(([key, value]): [string, string][] =>
      key.startsWith(prefix) ? [[key.slice(prefix.length), value]] : [],
    ),
  );
}

/** @throws SwarmError for an unsupported context type. */
export function parseContextLocation(location: string): ContextLocation {
  const rest = (prefix: string): string => location.slice(prefix.length);
  if (location.startsWith('local:')) {
    return { kind: 'local', name: rest('local:') };
  }
  if (location.startsWith('input:')) {
    return { kind: 'input', name: rest('input:') };
  }
  if (location.startsWith('docker-image://')) {
    return { kind: 'image', reference: rest('docker-image://') };
  }
  if (location.startsWith(SESSION_UPLOAD)) {
    return { kind: 'upload', path: `/${rest(SESSION_UPLOAD)}` };
  }
  if (location.startsWith('oci-layout:')) {
    throw new SwarmError(
      'unimplemented',
      'an OCI layout is not supported as a build context: load the image first (docker load)',
    );
  }
  const isArchive = /^https?:\/\//.test(location) && !/^[^#?]*\.git(?:[#?]|$)/.test(location);
  return { kind: isArchive ? 'url' : 'git', url: location };
}

function listOf(text: string | undefined): string[] {
  return (text ?? '').split(',').filter((entry) => entry !== '');
}

/** Returns the image references in `[{"Type":"registry","Attrs":{"ref":"app"}}]`. Other cache types are ignored. */
function cacheSources(json: string | undefined): string[] {
  const entries = tryParseJson(json ?? '[]');
  if (entries === undefined) {
    throw new SwarmError('invalid_argument', 'cache-imports is not valid JSON');
  }
  return Array.isArray(entries) ? entries.flatMap((entry) => stringAt(entry, 'Attrs', 'ref') ?? []) : [];
}

function resourcesOf(options: Readonly<Record<string, string>>): BuildResources {
  const number = (name: string): number | undefined => {
    const text = options[name] ?? '';
    if (text !== '' && !/^-?\d{1,15}$/.test(text)) {
      throw new SwarmError('invalid_argument', `${name}: "${text.slice(0, 50)}" is not an integer`);
    }
    return text === '' ? undefined : Number(text);
  };
  return defined({
    memoryBytes: number('memory'),
    memorySwapBytes: number('memswap'),
    cpuShares: number('cpushares'),
    cpuPeriodUs: number('cpuperiod'),
    cpuQuotaUs: number('cpuquota'),
    cpusetCpus: options['cpusetcpus'],
    cpusetMems: options['cpusetmems'],
    shmBytes: number('shm-size'),
    ulimits: listOf(options['ulimit']).map(parseUlimit),
  });
}

/** Parses `nofile=1024:2048`. A single number sets both limits. */
function parseUlimit(entry: string): { readonly name: string; readonly soft: number; readonly hard: number } {
  const [, name, soft, hard = soft] = /^([a-z]+)=(-?\d+)(?::(-?\d+))?$/.exec(entry) ?? [];
  if (name === undefined) {
    throw new SwarmError('invalid_argument', `ulimit: "${entry.slice(0, 50)}" is not NAME=SOFT:HARD`);
  }
  return { name, soft: Number(soft), hard: Number(hard) };
}
