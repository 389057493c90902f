import { open } from 'node:fs/promises';

import { AuditView, type AuditVerification } from '@skep/contract';
import { SwarmError, defined, errorMessage, isSwarmError, tryParseJson } from '@skep/kernel';
import { ChainVerifier, type ChainExpectations, type ChainReport } from '@skep/model/audit-chain';

import { print, printJson } from '../../terminal/output.ts';
import type { Command } from '../command.ts';

interface VerifyOptions {
  readonly from?: string;
  readonly hash?: string;
  readonly file?: string;
  readonly format: string;
}

type Report = ChainReport | AuditVerification;

export function registerVerify(group: Command): void {
  group
    .command('verify')
    .description('check that no entry was changed, removed or inserted; exits with 1 otherwise')
    .examples('swarm audit verify', 'swarm audit verify --file audit.ndjson')
    .option('--from <number>', 'skip the entries with a lower number')
    .option('--hash <sha256>', 'require this hash, which you recorded earlier, to be in the chain')
    .option('--file <file>', "check an export instead of the manager's database")
    .option('--format <text|json>', 'output format', 'text')
    .handle<VerifyOptions>(async ({ connection, options: { from, hash, file, format } }) => {
      if (from !== undefined && !/^[1-9]\d{0,14}$/.test(from)) {
        throw new SwarmError('invalid_argument', `--from "${from}": use the number of an entry, such as 500`);
      }
      const query = defined({ from: from === undefined ? undefined : Number(from), hash });
      const report =
        file === undefined
          ? await connection.client.call('verifyAudit', { query }).catch(explainDenial)
          : await verifyFile(file, query);
      if (format === 'json') {
        printJson(report);
      } else {
        print(describeReport(report, hash !== undefined).join('\n'));
      }
      process.exitCode = report.problemCount === 0 ? 0 : 1;
    });
}

/** The manager's message suggests selecting another project, which does not help here. */
function explainDenial(cause: unknown): never {
  const message =
    'the hash chain covers all projects, so verifying it requires the permission audit.read in the default project; ask a cluster administrator';
  throw isSwarmError(cause, 'permission_denied')
    ? new SwarmError('permission_denied', message, { cause })
    : cause;
}

async function verifyFile(path: string, expected: ChainExpectations): Promise<ChainReport> {
  const verifier = new ChainVerifier({ ...expected, isExcerpt: true });
  const file = await open(path).catch((cause: unknown) => {
    throw new SwarmError('invalid_argument', `cannot read ${path}: ${errorMessage(cause)}`, { cause });
  });
  let number = 0;
  for await (const line of file.readLines()) {
    number += 1;
    if (line.trim() !== '' && !verifier.isDone) {
      const { data } = AuditView.loose().safeParse(tryParseJson(line.trim()));
      if (data === undefined) {
        throw new SwarmError(
          'invalid_argument',
          `${path}:${String(number)}: not an audit entry; create the file with "swarm audit export"`,
        );
      }
      verifier.add(data);
    }
  }
  const report = verifier.finish();
  if (report.verified + report.problemCount === 0) {
    throw new SwarmError('invalid_argument', `${path} has no entry of a hash chain`);
  }
  return report;
}

function describeReport(report: Report, hasHash: boolean): string[] {
  const { verified, unchained, branches, problems, problemCount } = report;
  const isFile = !('manager' in report);
  const subject = 'manager' in report ? `The audit log on ${report.manager}` : 'The file';
  const failure =
    isFile && problems.every(({ type }) => type === 'missing')
      ? 'cannot be verified, because it lacks entries of the hash chain'
      : 'failed verification';
  const lines = [
    problemCount === 0 ? `${subject} is intact.` : `${subject} ${failure}.`,
    ...problems.map((problem) => `  ${describeProblem(problem)}`),
    problemCount > problems.length && `  and ${String(problemCount - problems.length)} more`,
    `Verified entries: ${String(verified)}`,
    'head' in report && `Newest entry: number ${String(report.head.number)}, hash ${report.head.hash}`,
    unchained > 0 && `Not covered, because they were written without a hash chain: ${String(unchained)}`,
    problemCount === 0 &&
      branches > 0 &&
      `Branches that a restore or downgrade left behind, and whose end cannot be verified: ${String(branches)}`,
    isFile &&
      !hasHash &&
      'Anyone can recompute the hashes of a file. Pass --hash with the hash of its newest entry from a trusted source.',
    problems.some(({ type }) => type === 'missing') &&
      (isFile
        ? 'Either entries were removed, or the export was filtered. One chain covers all projects, so a cluster administrator must export without --project, and filter only with --since and --until.'
        : 'A manager also lacks entries if it joined later, or after a long outage. Compare with another manager, or skip them with --from.'),
  ];
  return lines.filter((line) => line !== false);
}

function describeProblem({ type, id = '', from, to }: Report['problems'][number]): string {
  switch (type) {
    case 'modified':
      return `entry ${id} was modified`;
    case 'inserted':
      return `entry ${id} was inserted, or its link was modified`;
    case 'missing':
      return from === to
        ? `number ${String(to)} is missing`
        : `numbers ${String(from)} to ${String(to)} are missing`;
    case 'hashNotFound':
      return 'no entry has the given hash';
  }
}
