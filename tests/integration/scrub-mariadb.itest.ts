import { execFileSync } from 'node:child_process';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';

import { expect, onTestFinished, test } from 'vitest';

import { exportSteps, loadSteps, preparationSteps } from '@skep/controlplane/previews';
import { shellQuoteIfNeeded } from '@skep/kernel/shell-quote';
import { debianLayer } from '@skep/lab';

import { DEBIAN_PROGRAMS } from './templates/debian-programs.ts';

// The scripts of a scrub with a real MariaDB and BusyBox, in separate namespaces.

const scope = {
  root: '/seed',
  named: [],
  scrub: { service: 'db', command: '' },
  isScrubService: true,
  isImplicit: true,
};
const run = (steps: readonly { script: string }[]): string =>
  steps.map(({ script }) => `sh -c ${shellQuoteIfNeeded(script)}`).join('\n');

const SCENARIO = `/bin/busybox --install -s /bin
export PATH=/usr/sbin:/usr/bin:/bin TMPDIR=/tmp MARIADB_ROOT_PASSWORD=secret MYSQL_PWD=secret
mkdir -p /etc /tmp /run/mysqld /seed/notes /seed/result
echo root:x:0:0::/:/bin/sh >/etc/passwd
printf '[mariadbd]\\nuser=root\\ndatadir=/seed/volumes/data\\ninnodb_log_file_size=4M\\nskip-name-resolve\\n' >/etc/my.cnf
echo "alter user root@localhost identified by 'secret';" >/tmp/init.sql
start() { mariadb-install-db --force --skip-test-db >/dev/null; mariadbd --init-file=/tmp/init.sql >/dev/null 2>&1 & }
stop() { kill $!; wait $!; }
found() { grep -rl ann@real.example /seed | wc -l; }
start
${run(preparationSteps(scope))}
mariadb -e "create database app; create table app.users (email text); insert into app.users values ('ann@real.example')"
mariadb -e "update app.users set email = 'x@example.com'"
${run(exportSteps(scope))}
stop
[ "$(found)" -gt 0 ] && echo the original has the address
rm -r /seed/volumes/data /seed/notes
start
${run(loadSteps(scope))}
mariadb -Ne 'select email from app.users'
stop
found`;

test('the scrubbed rows of MariaDB arrive in a new volume, without the original bytes', () => {
  const root = mkdtempSync(join(tmpdir(), 'skep-mariadb-'));
  onTestFinished(() => rmSync(root, { recursive: true }));
  execFileSync('tar', ['-xf', debianLayer(DEBIAN_PROGRAMS), '-C', root]);
  writeFileSync(join(root, 'scenario'), SCENARIO);
  const enter = `mkdir dev && touch dev/null && mount --bind /dev/null dev/null && exec chroot . /bin/busybox sh -e scenario`;
  const output = execFileSync('unshare', ['--mount', '--net', '--pid', '--kill-child', 'sh', '-c', enter], {
    cwd: root,
    encoding: 'utf8',
    stdio: 'pipe',
    timeout: 180_000,
  });
  expect(output).toBe('the original has the address\nx@example.com\n0\n');
}, 900_000);
