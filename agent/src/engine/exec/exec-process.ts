import { defined, fail, ok, type Result } from '@skep/kernel';

import type { ExecConfig } from '../api/exec-api.ts';
import type { OciProcess } from '../runtime/oci-types.ts';
import { ALL_CAPABILITIES } from '../spec/capabilities.ts';
import { oomScoreAdjOf, processUser } from '../spec/oci-spec.ts';
import { mergeEnvironment } from '../state/effective-config.ts';
import { resolveUser, type ResolvedUser, type UserDatabase } from '../state/user-lookup.ts';

export interface ExecProcessInput {
  readonly config: ExecConfig;
  /** The container's main process, from its OCI spec. */
  readonly container: OciProcess;
  /** The container's `--group-add`, which applies to every user. */
  readonly groupAdd?: readonly string[];
  /** The container or its image sets HOME. */
  readonly keepsHome?: boolean;
  /** swarmd's oom_score_adj. It may be lower than when the container started. */
  readonly ownOomScoreAdj: number;
  readonly users: UserDatabase;
  readonly availableCapabilities: readonly string[];
  readonly consoleSize?: { readonly rows: number; readonly columns: number };
}

/** Builds an exec's OCI process: the container's process with the exec's overrides. */
export function buildExecProcess(input: ExecProcessInput): Result<OciProcess> {
  const { config, container, consoleSize } = input;
  if (config.cmd.length === 0 || config.cmd[0] === '') {
    return fail('invalid_argument', 'No exec command specified');
  }
  const user = execUser(input);
  if (user?.ok === false) {
    return user;
  }
  const terminal = config.tty ?? false;
  const isPrivileged = config.privileged ?? false;
  return ok(
    defined<OciProcess>({
      terminal,
      consoleSize:
        consoleSize === undefined ? undefined : { height: consoleSize.rows, width: consoleSize.columns },
      user: user === undefined ? container.user : processUser(user.value),
      args: config.cmd,
      env: execEnvironment(input, user?.value.home),
      cwd: isSet(config.workingDir) ? config.workingDir : container.cwd,
      capabilities: isPrivileged ? allCapabilities(input.availableCapabilities) : container.capabilities,
      rlimits: container.rlimits,
      oomScoreAdj: oomScoreAdjOf(container.oomScoreAdj ?? 0, input.ownOomScoreAdj),
      noNewPrivileges: isPrivileged ? false : container.noNewPrivileges,
      apparmorProfile:
        isPrivileged && container.apparmorProfile !== undefined ? 'unconfined' : container.apparmorProfile,
    }),
  );
}

function execUser({ config, groupAdd = [], users }: ExecProcessInput): Result<ResolvedUser> | undefined {
  return isSet(config.user) ? resolveUser(config.user, groupAdd, users) : undefined;
}

function isSet(text: string | undefined): text is string {
  return text !== undefined && text !== '';
}

function execEnvironment(
  { config, container, keepsHome = false }: ExecProcessInput,
  home: string | undefined,
): readonly string[] {
  const needsTerm = config.tty === true && !container.env.some((entry) => entry.startsWith('TERM='));
  return mergeEnvironment(container.env, [
    ...(needsTerm ? ['TERM=xterm'] : []),
    ...(home === undefined || keepsHome ? [] : [`HOME=${home}`]),
    ...(config.env ?? []),
  ]);
}

function allCapabilities(available: readonly string[]): OciProcess['capabilities'] {
  const names = ALL_CAPABILITIES.filter((name) => available.includes(name));
  return { bounding: names, effective: names, permitted: names };
}
