import type { BodyOf, ResponseOf } from '@skep/contract';
import { SwarmError } from '@skep/kernel';

import type { Connection } from '../../connection/connection.ts';
import { qualify } from '../../connection/project.ts';
import { note, print } from '../../terminal/output.ts';
import { waitForConvergence, type WaitFlags } from '../../wait/flags.ts';
import { collect, type Command } from '../command.ts';
import { readBytes } from '../read-bytes.ts';

interface RotateFlags extends WaitFlags {
  readonly service?: readonly string[];
  readonly continue?: boolean;
}

type Rotated = Pick<ResponseOf<'rotateSecret'>, 'services' | 'outdatedServices'>;

const EXAMPLES = {
  secret: [
    'swarm secret rotate db_password password.txt',
    'swarm secret rotate --service web db_password password.txt',
    'swarm secret rotate --continue db_password',
  ],
  config: ['swarm config rotate nginx_conf nginx.conf'],
};

/** Registers `swarm secret rotate` or `swarm config rotate`. */
export function registerRotate(group: Command, kind: 'secret' | 'config'): void {
  group
    .command('rotate <name> [file]')
    .description(`replace the value of a ${kind} from a file or stdin, and update its services one at a time`)
    .examples(...EXAMPLES[kind])
    .option('--service <name>', 'update only this service (repeatable)', collect)
    .option('--continue', 'resume a rotation: update the services that still use a previous value')
    .waitOptions('for each service before updating the next')
    .handle<RotateFlags>(async ({ connection, options, args }) => {
      const [name = '', file] = args;
      if (options.continue === true && file !== undefined) {
        throw new SwarmError(
          'invalid_argument',
          '--continue cannot be used with a file, because it does not set a new value',
        );
      }
      const rotate = (body: BodyOf<'rotateSecret'>): Promise<Rotated> =>
        kind === 'secret'
          ? connection.client.call('rotateSecret', { params: { secret: name }, body })
          : connection.client.call('rotateConfig', { params: { config: name }, body });
      const data = options.continue === true ? undefined : readBytes(file ?? '-').toString('base64');
      const outdated =
        data === undefined ? undefined : (await rotate({ data })).outdatedServices.map((each) => each.name);
      if (data !== undefined) {
        print(name);
      }
      const services = options.service ?? outdated ?? (await findOutdatedServices(connection, kind, name));
      await updateSequentially(services, async (service) => {
        const { services: updated } = await rotate({ services: [service] });
        await waitForConvergence(connection, updated, options);
      });
    });
}

/** Stops at the first service that fails with the new value, so that the others keep the old one. */
async function updateSequentially(
  services: readonly string[],
  update: (service: string) => Promise<void>,
): Promise<void> {
  for (const [index, service] of services.entries()) {
    try {
      await update(service);
    } catch (error) {
      const rest = services.slice(index + 1);
      if (rest.length > 0) {
        note(
          `these services still use the previous value: ${rest.join(', ')}; use --continue to update them`,
        );
      }
      throw error;
    }
  }
}

/** Returns the services that use a previous value. */
async function findOutdatedServices(
  connection: Connection,
  kind: 'secret' | 'config',
  name: string,
): Promise<readonly string[]> {
  const { client } = connection;
  const query = { label: [`skep.former=${qualify(connection, name)}`] };
  const { items } = await client.call(kind === 'secret' ? 'listSecrets' : 'listConfigs', { query });
  const previousIds = new Set(items.map(({ id }) => id));
  const { items: services } = await client.call('listServices');
  return services.flatMap(({ spec }) => {
    const { secrets = [], configs = [] } = spec.task.container;
    const ids =
      kind === 'secret' ? secrets.map((each) => each.secretId) : configs.map((each) => each.configId);
    return ids.some((id) => previousIds.has(id)) ? [spec.name] : [];
  });
}
