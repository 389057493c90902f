import { accessSync, constants, existsSync, mkdirSync, mkdtempSync } from 'node:fs';
import { hostname, tmpdir } from 'node:os';
import { join } from 'node:path';

import type { DockerCertificateView } from '@skep/contract';
import { removeTreeSync } from '@skep/io/fs';
import { SwarmError, defined, errorMessage } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { checkDockerContext, hasDocker, writeDockerContext } from '../../machine/docker-context.ts';
import { note, print, printList, shortId, type ListOptions } from '../../terminal/output.ts';
import type { Command } from '../command.ts';
import { formatLimit, limitOf, roleOf } from '../project/limit.ts';
import { CERTIFICATE_FILES, findListener, issueInto, type IssueRequest } from './issue.ts';

const ROLE_FLAG = '--role <name>';
const ROLE_HELP = 'viewer, operator, deployer or admin; with --project, also a custom role';
const PROJECT_HELP = 'limit the certificate to this project, in which the client then uses short names';
const DAYS_HELP = 'number of days until the certificate expires, at most until your API token does';
/** Marks the Docker contexts that this command may overwrite. */
const DESCRIPTION = 'Skep cluster';
/** Docker's rule for the name of a context. */
const CONTEXT_NAME = /^[a-zA-Z0-9][\w.+-]+$/;

interface IssueOptions {
  readonly role?: string;
  readonly project?: string | undefined;
  readonly days: string;
}

const dateOf = (timeMs: number): string => new Date(timeMs).toISOString().slice(0, 10);

/** Registers `swarm docker context` and `swarm docker cert`. */
export function registerCertificates(docker: Command): void {
  const context = docker.command('context <name>');
  context
    .description('create a Docker context with a new client certificate, or renew its certificate')
    .examples(
      'swarm docker context production',
      'swarm docker context --role viewer production-readonly',
      'swarm docker context --project staging staging',
    )
    .option(ROLE_FLAG, `${ROLE_HELP} (default: your role)`)
    .option('--project <name>', PROJECT_HELP)
    .option('--days <days>', DAYS_HELP, '90')
    .option('--server <name>', 'DNS name or IP address of the manager (default: the first one that responds)')
    .handle<IssueOptions & { server?: string }>(({ connection, options, args: [name = ''] }) =>
      createContext(connection, name, { ...options, project: limitOf(context, 'certificate') }),
    );
  const cert = docker.command('cert').description('manage client certificates for the Docker API');
  const create = cert.command('create <name>');
  create
    .description('create a client certificate, and write ca.pem, cert.pem and key.pem')
    .examples('swarm docker cert create --output ./traefik-tls traefik')
    .requiredOption('-o, --output <path>', 'directory for the files')
    .option(ROLE_FLAG, ROLE_HELP, 'viewer')
    .option('--project <name>', PROJECT_HELP)
    .option('--days <days>', DAYS_HELP, '90')
    .option('--replace', 'revoke your certificate with the same name, and overwrite the files')
    .handle<IssueOptions & { output: string; replace?: boolean }>(async ({ connection, options, args }) => {
      const { output, role, replace } = options;
      prepareDirectory(output, replace === true);
      const request = defined<IssueRequest>({
        name: args[0] ?? '',
        role,
        project: limitOf(create, 'certificate'),
        days: Number(options.days),
        replace,
      });
      const issued = await issueInto(connection, output, request);
      note(`Wrote ${CERTIFICATE_FILES.join(', ')} to ${output}. ${describe(issued)}`);
      print(issued.id);
    });
  cert
    .command('ls')
    .alias('list')
    .description('list your client certificates (an admin sees all certificates)')
    .examples('swarm docker cert ls')
    .listOptions()
    .handle<ListOptions>(async ({ connection: { client }, options }) => {
      printList<DockerCertificateView>(
        {
          items: (await client.call('listDockerCertificates')).items,
          header: ['ID', 'NAME', 'ROLE', 'OWNER', 'EXPIRES', 'LIMIT'],
          row: (item) => [
            shortId(item.id),
            item.name,
            roleOf(item),
            item.ownerName,
            dateOf(item.expiresAtMs),
            formatLimit(item),
          ],
          id: ({ id }) => id,
        },
        options,
      );
    });
  cert
    .command('rm <certificate...>')
    .alias('remove')
    .description('revoke client certificates, and close their connections')
    .examples('swarm docker cert rm traefik')
    .handleRemove(({ client }, certificate) =>
      client.call('removeDockerCertificate', { params: { certificate } }),
    );
}

function describe(certificate: DockerCertificateView): string {
  const place = certificate.limit === undefined ? '' : ` in ${formatLimit(certificate)}`;
  return `The certificate has the role ${roleOf(certificate)}${place}, and expires on ${dateOf(certificate.expiresAtMs)}.`;
}

/** Runs before a certificate is issued or replaced, so that its key is not lost. */
function prepareDirectory(directory: string, mayOverwrite: boolean): void {
  const existing = CERTIFICATE_FILES.map((name) => join(directory, name)).find((path) => existsSync(path));
  if (existing !== undefined && !mayOverwrite) {
    throw new SwarmError('already_exists', `${existing} already exists; use another --output, or --replace`);
  }
  try {
    mkdirSync(directory, { recursive: true, mode: 0o700 });
    accessSync(directory, constants.W_OK);
  } catch (error) {
    throw new SwarmError(
      'invalid_argument',
      `--output: cannot write to ${directory}: ${errorMessage(error)}`,
    );
  }
}

async function createContext(
  connection: Connection,
  name: string,
  { role, project, days, server }: IssueOptions & { readonly server?: string },
): Promise<void> {
  if (!CONTEXT_NAME.test(name) || name === 'default') {
    throw new SwarmError(
      'invalid_argument',
      `invalid context name "${name}"; use at least two letters, digits or _.+-, and not "default"`,
    );
  }
  const host = await findListener(connection, server);
  if (!hasDocker()) {
    throw new SwarmError(
      'failed_precondition',
      'the docker CLI is not installed; for other tools, use "swarm docker cert create --output DIRECTORY NAME"',
    );
  }
  checkDockerContext(name, DESCRIPTION);
  const certDirectory = mkdtempSync(join(tmpdir(), 'skep-docker-'));
  try {
    const request = defined<IssueRequest>({
      name: `${name} on ${hostname()}`.slice(0, 128),
      role,
      project,
      days: Number(days),
      replace: true,
    });
    const issued = await issueInto(connection, certDirectory, request);
    const { ok, output } = writeDockerContext(name, { host, certDirectory }, DESCRIPTION);
    if (!ok) {
      await connection.client.call('removeDockerCertificate', { params: { certificate: issued.id } });
      throw new SwarmError('failed_precondition', `docker could not save the context: ${output}`);
    }
    note(
      `The Docker context connects to ${host}. ${describe(issued)}\nSelect it with: docker context use ${name}`,
    );
    print(name);
  } finally {
    removeTreeSync(certDirectory);
  }
}
