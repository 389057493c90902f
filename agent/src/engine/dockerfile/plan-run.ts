import { posix } from 'node:path';

import type { Input, Mount } from './build-plan.ts';
import { commandLine, formatPairs } from './config-instructions.ts';
import { invalid } from './errors.ts';
import { flagValue } from './flags.ts';
import type { Instruction } from './instruction.ts';
import { MountOptions } from './mount-options.ts';
import { totalLength } from './plan-budget.ts';
import type { PlannedStep, StepScope } from './step-scope.ts';
import { splitWords, withHeredocs } from './syntax.ts';

const MOUNTS_MAX = 1000;

/** @throws SwarmError `invalid_argument` */
export async function planRun(instruction: Instruction, scope: StepScope): Promise<PlannedStep> {
  const { config, variables, argNames, budget } = scope;
  checkPrivileges(instruction, scope);
  const { words, script } = commandOf(instruction);
  const args = commandLine({ args: words, isExecForm: instruction.isExecForm }, config);
  if (args.length === 0) {
    throw invalid('arguments are required');
  }
  // Each step gets a copy of the environment, and its history repeats the arguments.
  const argValues = argNames.map((name) => variables.get(name) ?? '');
  budget.steps.spend(variables.size + argNames.length + args.length);
  [variables.keys(), variables.values(), argNames, argValues, args].forEach((texts) =>
    budget.text.spend(totalLength(texts)),
  );
  const { mounts, inputs } = await planMounts(instruction.flags.get('mount') ?? [], scope);
  const agent = mounts.find(({ type }) => type === 'ssh');
  const env = new Map([
    ...(agent === undefined ? [] : [['SSH_AUTH_SOCK', agent.target] as const]),
    ...variables,
  ]);
  const shownArgs = formatPairs(argNames.map((name) => [name, variables.get(name) ?? '']));
  const shown = [...(shownArgs.length > 0 ? [`|${shownArgs.length}`] : []), ...shownArgs, ...args];
  return {
    operation: {
      kind: 'run',
      args,
      env: formatPairs(env),
      workingDir: posix.resolve('/', config.workingDir),
      user: config.user,
      hostname: (scope.buildArgs.get('BUILDKIT_SANDBOX_HOSTNAME') ?? '') || 'buildkitsandbox',
      network: flagValue(instruction.flags, 'network').replace('default', ''),
      mounts: script === undefined ? mounts : [...mounts, script],
    },
    inputs,
    createdBy: `RUN ${shown.join(' ')} # buildkit`,
  };
}

/** A Dockerfile may come from anyone, so it cannot grant itself access to the host. */
function checkPrivileges({ flags }: Instruction, { allowsHostNetwork }: StepScope): void {
  if (flagValue(flags, 'network') === 'host' && !allowsHostNetwork) {
    throw invalid('network.host is not allowed: build with --allow network.host or --network host');
  }
  if (flagValue(flags, 'security') === 'insecure') {
    throw invalid('security.insecure is not allowed: run the command with docker run --privileged instead');
  }
  if (flags.has('device')) {
    throw invalid('RUN --device is not supported: run the command with docker run --device instead');
  }
}

/** A here-document is the script only if its marker is alone on the line. Otherwise the shell handles it. */
function commandOf({ args, rest, heredocs }: Instruction): { words: readonly string[]; script?: Mount } {
  const [first] = heredocs;
  if (first === undefined) {
    return { words: args };
  }
  if (splitWords(rest).join(' ') !== first.marker) {
    return { words: [withHeredocs(rest, heredocs)] };
  }
  const { name, raw, content } = first;
  const target = posix.join('/dev/pipes', posix.resolve('/', name));
  return raw.startsWith('#!')
    ? { words: [target], script: { type: 'script', target, content } }
    : { words: [content] };
}

async function planMounts(
  flags: readonly string[],
  scope: StepScope,
): Promise<{ readonly mounts: readonly Mount[]; readonly inputs: readonly Input[] }> {
  if (flags.length > MOUNTS_MAX) {
    throw invalid(`RUN accepts at most ${MOUNTS_MAX} mounts`);
  }
  const mounts: Mount[] = [];
  const inputs: Input[] = [];
  for (const flag of flags) {
    scope.budget.text.spend(scope.config.workingDir.length);
    scope.budget.steps.spend(mounts.length / 16);
    const options = new MountOptions(flag, scope.expand);
    if (options.type === 'bind' || options.text('from') !== '') {
      const selection = {
        path: posix.resolve('/', options.text('source')),
        hasWildcards: false,
        exclude: [],
      };
      inputs.push({ kind: 'files', source: await scope.resolve(options.text('from')), selection });
    }
    const agents = mounts.filter(({ type }) => type === 'ssh').length;
    mounts.push(mountOf(options, scope, { input: inputs.length - 1, agents }));
  }
  return { mounts, inputs };
}

function mountOf(
  options: MountOptions,
  { config, buildArgs }: StepScope,
  { input, agents }: { readonly input: number; readonly agents: number },
): Mount {
  const { type, isReadOnly } = options;
  const target = (fallback = ''): string => {
    const path = posix.resolve('/', config.workingDir, options.text('target') || fallback);
    if (path === '/') {
      throw invalid('invalid mount target "/"');
    }
    return path;
  };
  const credential = { env: options.text('env'), isRequired: options.boolean('required') };
  switch (type) {
    case 'bind':
      return { type, target: target(), input, isReadOnly };
    case 'tmpfs':
      return { type, target: target(), sizeBytes: options.sizeBytes, isReadOnly };
    case 'cache': {
      const name = options.text('id') || posix.join(options.text('target'), '.');
      const namespace = buildArgs.get('BUILDKIT_CACHE_MOUNT_NS');
      return {
        type,
        target: target(),
        isReadOnly,
        sharing: options.sharing,
        ...options.access('755'),
        id: namespace === undefined ? name : `${namespace}/${name}`,
        input: options.text('from') === '' ? undefined : input,
      };
    }
    case 'secret': {
      const id = secretId(options);
      const isFile = credential.env === '' || options.text('target') !== '';
      const path = isFile ? target(`/run/secrets/${posix.basename(id)}`) : '';
      return { type, id, target: path, ...credential, ...options.access('400') };
    }
    case 'ssh': {
      const path = target(`/run/buildkit/ssh_agent.${agents}`);
      return {
        type,
        id: options.text('id') || 'default',
        target: path,
        ...credential,
        ...options.access('600'),
      };
    }
  }
}

function secretId(options: MountOptions): string {
  if (options.text('source') !== '' && options.text('id') !== '') {
    throw invalid("both source and id can't be set");
  }
  const id = options.text('source') || options.text('id') || posix.basename(options.text('target'));
  if (id === '') {
    throw invalid('invalid secret mount. one of source, target required');
  }
  return id;
}
