import type { BodyOf, CaStatusView } from '@skep/contract';
import { SwarmError, defined } from '@skep/kernel';

import { connect, type Connection } from '../../connection/connection.ts';
import { readContexts, writeContexts } from '../../connection/contexts.ts';
import { fingerprintOf } from '../../connection/fingerprint.ts';
import { parseExternalCa } from '../../flags/external-ca.ts';
import { ago, note, print, printRaw, renderTable } from '../../terminal/output.ts';
import { ProgressLine } from '../../terminal/progress-line.ts';
import { confirmOnTerminal } from '../../terminal/prompts.ts';
import { timeoutMs, type WaitFlags } from '../../wait/flags.ts';
import { pollUntilDone } from '../../wait/poll.ts';
import { readPemFile } from '../certificate/pem-file.ts';
import { collect, type Command } from '../command.ts';

type Rotation = NonNullable<CaStatusView['rotation']>;
type NodeProgress = Rotation['nodes'][number];

const PHASES: Readonly<Record<Rotation['phase'], string>> = {
  trust: 'phase 1 of 3, adding the new root',
  issue: 'phase 2 of 3, renewing node certificates',
  retire: 'phase 3 of 3, removing the unused root',
};

const isBlocking = ({ state }: NodeProgress): boolean => state !== 'done' && state !== 'pending';

export interface RootFlags {
  readonly caCert?: string;
  readonly caKey?: string;
  readonly externalCa?: readonly string[];
}

interface CaOptions extends RootFlags, WaitFlags {
  readonly fingerprint?: boolean;
  readonly rotate?: boolean;
  readonly status?: boolean;
  readonly cancel?: boolean;
  readonly resume?: boolean;
  readonly yes?: boolean;
}

export const EXTERNAL_CA_HELP =
  'CFSSL server that signs node certificates, as protocol=cfssl,url=URL[,cacert=FILE] (repeatable)';

/** Registers `swarm ca`. */
export function registerCa(program: Command): void {
  program
    .command('ca')
    .description('show or rotate the root CA of the cluster')
    .examples('swarm ca > ca.pem', 'swarm ca --fingerprint', 'swarm ca --rotate', 'swarm ca --status')
    .option('--fingerprint', 'print only the SHA-256 fingerprint')
    .option('--rotate', 'replace the root CA with a generated one, or with --ca-cert')
    .option('--ca-cert <file>', 'PEM file with the new root certificate')
    .option('--ca-key <file>', 'PEM file with the key of the new root')
    .option('--external-ca <external-ca>', EXTERNAL_CA_HELP, collect)
    .option('--status', 'show the progress of a rotation on each node')
    .option('--cancel', 'cancel the rotation and return to the original root')
    .option('--resume', 'undo --cancel and continue to the new root')
    .option('-y, --yes', 'do not prompt for confirmation')
    .waitOptions('for the rotation to complete')
    .handle<CaOptions>(async ({ connection, options }) => {
      assertOneAction(options);
      if (options.status === true) {
        const status = await connection.client.call('getCaStatus', {});
        followRoots(connection, status);
        print(renderStatus(status, Date.now()));
        return;
      }
      const isChange = options.rotate === true || options.cancel === true || options.resume === true;
      const root = isChange
        ? await change(connection, options)
        : (await connection.client.call('getCluster', {})).ca;
      printRaw(
        options.fingerprint === true ? `${fingerprintOf(root.certificatePem)}\n` : root.certificatePem,
      );
    });
}

function assertOneAction({ rotate, status, cancel, resume, caCert, caKey, externalCa }: CaOptions): void {
  if ([rotate, status, cancel, resume].filter(Boolean).length > 1) {
    throw new SwarmError('invalid_argument', 'use only one of --rotate, --status, --cancel and --resume');
  }
  if (rotate !== true && (caCert ?? caKey ?? externalCa) !== undefined) {
    throw new SwarmError('invalid_argument', '--ca-cert, --ca-key and --external-ca require --rotate');
  }
}

/** Reads the files that the flags name. @throws SwarmError `invalid_argument`. */
export function rootRequestOf({ caCert, caKey, externalCa = [] }: RootFlags): BodyOf<'rotateCa'> {
  const external = externalCa.map(parseExternalCa);
  const [path, other] = new Set(
    [caCert, ...external.map(({ cacert }) => cacert)].filter((each) => each !== undefined),
  );
  if (other !== undefined || (path === undefined && external.length > 0)) {
    throw new SwarmError(
      'invalid_argument',
      '--external-ca requires exactly one root certificate; add cacert=FILE to it',
    );
  }
  return defined({
    certificatePem:
      path === undefined
        ? undefined
        : readPemFile(caCert === undefined ? '--external-ca' : '--ca-cert', path),
    keyPem: caKey === undefined ? undefined : readPemFile('--ca-key', caKey),
    externalUrls: external.length === 0 ? undefined : external.map(({ url }) => url),
  });
}

/** Starts, cancels or resumes a rotation. Returns the root that remains. */
async function change(connection: Connection, options: CaOptions): Promise<CaStatusView['root']> {
  const isCancel = options.cancel === true;
  const body = rootRequestOf(options);
  if (options.rotate === true && options.yes !== true) {
    await confirmOnTerminal(
      'Join tokens change, and API clients and browsers must trust the new root. Rotate the CA?',
    );
  }
  const status = await (options.rotate === true
    ? connection.client.call('rotateCa', { body })
    : connection.client.call(isCancel ? 'cancelCaRotation' : 'resumeCaRotation', {}));
  const root = status.rotation?.to ?? status.root;
  const following = followRoots(connection, status);
  if (status.rotation === undefined) {
    note('The root certificate is unchanged. Its key and external CAs are updated.');
  } else if (options.detach === true) {
    note('Follow the progress with "swarm ca --status".');
  } else {
    await waitForRotation(following, root, options);
    if (options.quiet !== true) {
      note(isCancel ? 'The rotation is cancelled.' : COMPLETED);
    }
  }
  return root;
}

const COMPLETED = [
  'The root CA is rotated, and the join tokens have changed. Next steps:',
  '  - Take a new backup. Older backups contain the old root, which the nodes no longer trust.',
  '  - Give the new root to API clients and browsers, and run "swarm login" again on other machines.',
].join('\n');

/** @throws SwarmError `cancelled` if the cluster ends up with another root than `expected`. */
export async function waitForRotation(
  connection: Connection,
  expected: CaStatusView['root'],
  flags: WaitFlags & Pick<CaOptions, 'cancel'>,
): Promise<void> {
  const line = new ProgressLine(flags.quiet !== true);
  const status = await pollUntilDone({
    check: async (signal) => {
      const current = await connection.client.call('getCaStatus', { signal });
      if (current.rotation === undefined) {
        return current;
      }
      line.show(describeRotation(current.rotation));
      return undefined;
    },
    onOutage: ({ message }) => line.show(message),
    detachHint: 'The rotation continues; follow it with "swarm ca --status".',
    limitMs: timeoutMs(flags),
  }).finally(() => line.clear());
  if (status.root.fingerprint !== expected.fingerprint) {
    throw new SwarmError(
      'cancelled',
      `the rotation was ${flags.cancel === true ? 'resumed' : 'cancelled'}; the root CA is ${status.root.fingerprint}`,
    );
  }
  followRoots(connection, status);
}

/**
 * Updates the saved contexts that pin the cluster's root: to both roots during a rotation, and to one after it. Returns
 * a connection that trusts the same roots.
 */
function followRoots(connection: Connection, { root, rotation }: CaStatusView): Connection {
  const { target } = connection;
  const roots = (rotation === undefined ? [root] : [rotation.to, rotation.from]).map(
    (each) => each.certificatePem,
  );
  if (target.kind === 'socket') {
    return connection;
  }
  const isPinned = (pem = ''): boolean =>
    roots.some((each) => pem.replaceAll('\r', '').includes(each.trim()));
  const caPem = roots.join('');
  const file = readContexts();
  const outdated = Object.entries(file.contexts).filter(
    ([, context]) => context.host === target.url && context.caPem !== caPem && isPinned(context.caPem),
  );
  if (outdated.length > 0) {
    const updated = Object.fromEntries(outdated.map(([name, context]) => [name, { ...context, caPem }]));
    writeContexts({ ...file, contexts: { ...file.contexts, ...updated } });
  }
  return isPinned(target.caPem) ? connect({ ...target, caPem }) : connection;
}

function renderStatus({ root, rotation }: CaStatusView, nowMs: number): string {
  if (rotation === undefined) {
    const external = (root.externalUrls ?? []).map((url) => `External: ${url}`);
    return [`Root:     ${root.fingerprint}`, ...external, 'No rotation is in progress.'].join('\n');
  }
  const rows = rotation.nodes.map((node) => [node.name, node.state, remedyFor(node)]);
  return [
    `From:     ${rotation.from.fingerprint}`,
    `To:       ${rotation.to.fingerprint}`,
    `Started:  ${ago(rotation.startedAtMs, nowMs)}`,
    `Progress: ${describeRotation(rotation)}`,
    '',
    renderTable(['NODE', 'STATE', 'DETAILS'], rows),
  ].join('\n');
}

/** Returns what blocks a node, and what to do. Empty if nothing does. */
function remedyFor({ state, name, error = '' }: NodeProgress): string {
  if (state === 'offline') {
    return `start the node, or run "swarm node rm ${name}"`;
  }
  return error;
}

/** Describes a rotation in one line, with the first node that blocks it. */
function describeRotation({ phase, isCancelled, nodes }: Rotation): string {
  const done = nodes.filter(({ state }) => state === 'done').length;
  const [first, ...others] = nodes.filter(isBlocking);
  const more = others.length === 0 ? '' : ` and ${String(others.length)} more`;
  const waiting =
    first === undefined ? '' : `; waiting for ${first.name} (${first.state}: ${remedyFor(first)})${more}`;
  const canResume = isCancelled && phase === 'issue' && nodes.some(({ state }) => state === 'failed');
  const hint = canResume ? '; if the original CA is gone, run "swarm ca --resume"' : '';
  return `${isCancelled ? 'cancelling: ' : ''}${PHASES[phase]}: ${String(done)}/${String(nodes.length)} nodes${waiting}${hint}`;
}
