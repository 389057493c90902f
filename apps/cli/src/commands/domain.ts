import type { DomainView } from '@skep/contract';

import { note, noteWarnings, type ListOptions } from '../terminal/output.ts';
import type { Command } from './command.ts';
import { printListWithNotes } from './list-notes.ts';

function targetOf({ redirectTo, route, service }: DomainView): string {
  if (redirectTo !== undefined) {
    return `redirect to ${redirectTo}`;
  }
  return service === undefined ? 'console' : `${service.name}:${String(route.port)}`;
}

export function registerDomain(program: Command): void {
  program
    .command('domain')
    .description('show the domains of services; set them with "swarm service create|update"')
    .command('ls [service...]')
    .description('list domains, and what keeps them from working')
    .examples('swarm domain ls', 'swarm domain ls web --format json')
    .listOptions()
    .handle<ListOptions>(async ({ connection: { client }, options, args }) => {
      const services = await Promise.all(
        args.map((service) => client.call('getService', { params: { service } })),
      );
      const service = services.map(({ id }) => id);
      const { items } = await client.call('listDomains', { query: { service } });
      await printListWithNotes<DomainView>(
        client,
        {
          kind: 'domain',
          key: ({ domain }) => domain,
          items,
          header: ['DOMAIN', 'TARGET', 'PROTOCOL', 'TASKS', 'URL', 'PROBLEMS'],
          row: (item) => [
            item.domain,
            targetOf(item),
            item.route.protocol,
            String(item.targets),
            item.url ?? '',
            item.problems.length === 0
              ? 'none'
              : [...new Set(item.problems.map(({ code }) => code))].join(', '),
          ],
          id: ({ domain }) => domain,
        },
        options,
      );
      if ((options.format ?? 'table') === 'table' && options.quiet !== true) {
        noteWarnings([...new Set(items.flatMap(({ problems }) => problems.map(({ message }) => message)))]);
        if (items.length === 0) {
          note('No domains. Add one with: swarm service update --domain-add app.example.com SERVICE');
        }
      }
    });
}
