import { execFileSync } from 'node:child_process';
import { mkdtempSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { unwrap } from '@skep/kernel';
import { parseReference } from '../core/reference.ts';
import { RegistryClient } from '../io/registry/registry-client.ts';
import { startRegistry } from './registry-process.ts';

/*
 * Run this in separate network and mount namespaces. It starts a dual-stack registry that is reachable only over IPv4,
 * and drops the first SYN of each connection, which delays it by a second. Prints the registry's response.
 */

const NAME = 'registry.skep.test';
const root = process.argv[2] ?? '';

function run(program: string, args: readonly string[], input = ''): void {
  execFileSync(program, args, { input, stdio: ['pipe', 'ignore', 'inherit'] });
}

run('ip', ['link', 'set', 'lo', 'up']);
const hosts = join(root, 'hosts');
writeFileSync(hosts, `127.0.0.1 localhost\n127.0.0.1 ${NAME}\nfd00::dead ${NAME}\n`);
run('mount', ['--bind', hosts, '/etc/hosts']);

const registry = await startRegistry({ directory: mkdtempSync(join(root, 'registry-')) });
const port = registry.domain.split(':')[1] ?? '';
run(
  'nft',
  ['-f', '-'],
  `table inet slow {
    set seen { type inet_service; flags dynamic; size 1000; }
    chain input {
      type filter hook input priority 0;
      tcp dport ${port} tcp flags & (syn | ack) == syn tcp sport @seen accept
      tcp dport ${port} tcp flags & (syn | ack) == syn add @seen { tcp sport } drop
    }
  }`,
);

const domain = `${NAME}:${port}`;
const client = new RegistryClient(unwrap(parseReference(`${domain}/none:1`)), {
  insecureRegistries: [domain],
});
try {
  await client.getManifest('1');
} catch (error: unknown) {
  process.stdout.write(String(error));
} finally {
  await client.close();
  await registry.stop();
}
