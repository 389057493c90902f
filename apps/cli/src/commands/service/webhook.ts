import type { ResponseOf } from '@skep/contract';

import { note, print, printJson } from '../../terminal/output.ts';
import type { Command } from '../command.ts';

const SECRET_COMMANDS = [
  ['create', 'createServiceWebhook', 'create the redeploy webhook of a service and print its secret'],
  ['rotate', 'rotateServiceWebhook', 'replace the secret of a webhook; the old secret stops working'],
] as const;

/** Registers `swarm service webhook`. */
export function registerWebhook(service: Command): void {
  const webhook = service.command('webhook').description('manage the redeploy webhooks of services');
  for (const [verb, operation, description] of SECRET_COMMANDS) {
    webhook
      .command(`${verb} <service>`)
      .description(description)
      .examples(`swarm service webhook ${verb} web`)
      .option('--json', 'print the URL and the secret as JSON')
      .handle<{ readonly json?: boolean }>(async ({ connection, options, args }) => {
        const created = await connection.client.call(operation, { params: { service: args[0] ?? '' } });
        if (options.json === true) {
          printJson(created.webhook);
        } else {
          printSecret(created);
        }
      });
  }
  webhook
    .command('inspect <service...>')
    .description('show the URL and the owner of webhooks')
    .examples('swarm service webhook inspect web')
    .handleInspect(({ client }, name) => client.call('getServiceWebhook', { params: { service: name } }));
  webhook
    .command('rm <service...>')
    .description('remove the webhooks of services')
    .examples('swarm service webhook rm web')
    .handle(async ({ connection, args }) => {
      for (const name of args) {
        await connection.client.call('removeServiceWebhook', { params: { service: name } });
        print(name);
      }
    });
}

function printSecret({ webhook: { url, secret } }: ResponseOf<'createServiceWebhook'>): void {
  print(`webhook: ${url}\nsecret:  ${secret}`);
  note(
    `The secret is shown only once. To redeploy: curl --fail-with-body -X POST -H "Authorization: Bearer $SECRET" ${url}`,
  );
}
