import { chmodSync, writeFileSync } from 'node:fs';
import { basename, join } from 'node:path';
import { fileURLToPath } from 'node:url';

import { debianLayer, mustCall } from '@skep/lab';
import { beforeAll, expect, test, vi } from 'vitest';

import { LabFixture } from '../lab-fixture.ts';
import { DEBIAN_PROGRAMS } from './debian-programs.ts';

/**
 * Deploys unchanged templates. Local test images with Debian's programs replace the official ones; see the README of
 * libs/templates. The tests run in order and share state.
 */
const fixture = new LabFixture({ hosts: 1, managers: 1, readsHistory: false });
vi.setConfig({ testTimeout: 400_000, hookTimeout: 900_000 });

const WAIT = { timeout: 180_000, interval: 1_000 };
const IMAGES = fileURLToPath(new URL('images', import.meta.url));
/** Has characters that a shell or a Redis configuration file would interpret. */
const PASSWORD = 'pa$s w"ord';
/** The parameters of each template. Caddy's internal CA issues the certificate of `localhost`. */
const STACKS = {
  wordpress: [`PASSWORD=${PASSWORD}`],
  postgres: [`PASSWORD=${PASSWORD}`, 'PORT=5432'],
  redis: [`PASSWORD=${PASSWORD}`, 'PORT=6379'],
  matomo: [`PASSWORD=${PASSWORD}`],
  website: [],
  caddy: ['DOMAIN=localhost', 'UPSTREAM=website_web:80'],
  grafana: [],
};
const { folder } = fixture;

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const docker = (...args: string[]): Promise<string> => fixture.dockerOk('h1', ...args);
const address = (): string => fixture.lab.host('h1').paths.address;

const deploy = (name: string, variables: readonly string[]): Promise<string> =>
  swarm(`stack deploy --detach --template ${name} ${name}`, ...variables.flatMap((one) => ['-e', one]));

/** Returns the ID of a container of the service once it passes the health check of its template. */
function healthyContainer(service: string, other = ''): Promise<string> {
  const filters = JSON.stringify({ name: [`${service}.`], health: ['healthy'], status: ['running'] });
  const request = { method: 'GET', path: `/containers/json?filters=${encodeURIComponent(filters)}` };
  return vi.waitFor(async () => {
    const list = (await mustCall(fixture.lab.host('h1').paths.dockerSocket, request)) as { Id: string }[];
    const id = list.find(({ Id }) => Id !== other)?.Id;
    if (id === undefined) {
      throw new Error(`${service} has no healthy container`);
    }
    return id;
  }, WAIT);
}

const inside = async (service: string, script: string): Promise<string> =>
  docker('exec', '-e', `PASSWORD=${PASSWORD}`, await healthyContainer(service), 'sh', '-ec', script);

/** Sends a request from outside the cluster to the host, whatever the name in the URL. */
async function curl(...args: string[]): Promise<string> {
  const result = await fixture.client(
    'curl',
    '-sS',
    '--fail-with-body',
    '--connect-to',
    `::${address()}:`,
    ...args,
  );
  expect(result.exitCode, result.stderr + result.stdout).toBe(0);
  return result.stdout;
}

/** These clients use the published port, and therefore need the password. */
const psql = (query: string): Promise<string> =>
  inside('postgres_db', `PGPASSWORD=$PASSWORD psql -h ${address()} -U app -qAtc "${query}"`);
const redis = (command: string): Promise<string> =>
  inside('redis_redis', `REDISCLI_AUTH=$PASSWORD redis-cli -e -h ${address()} ${command}`);

const blog = (): Promise<string> => curl(`http://${address()}:8081/`);
const throughCaddy = (): Promise<string> => curl('--cacert', join(folder, 'caddy.crt'), 'https://localhost/');
/** Uses the URL of Grafana's data source. */
const prometheus = (query: string): Promise<string> =>
  inside('grafana_grafana', `wget -qO- 'http://prometheus:9090/api/v1/query?${query}'`);

const eventually = (read: () => Promise<string>, text: string): Promise<void> =>
  vi.waitFor(async () => expect(await read()).toContain(text), WAIT);

/** A query for a sample from before the restart. */
let pastSample = '';

async function expectData(): Promise<void> {
  await eventually(() => psql('select item from orders'), 'tea');
  await eventually(() => redis('get drink'), 'coffee');
  await eventually(blog, '<title>Field notes');
}

beforeAll(async () => {
  // The manager runs as a dedicated user, and writes its backups here.
  chmodSync(folder, 0o777);
  await docker('import', debianLayer(DEBIAN_PROGRAMS), 'debian-programs');
  for (const name of Object.keys(STACKS)) {
    for (const image of new Set((await swarm('template show', name)).match(/(?<=^ +image: )\S+/gm))) {
      await swarm(`build --tag ${image} --target ${basename(image).replace(/:.*/, '')}`, IMAGES);
    }
  }
  for (const [name, variables] of Object.entries(STACKS)) {
    await deploy(name, variables);
  }
});

test('nginx serves its page from two replicas', async () => {
  await fixture.waitReplicas('h1', 'website_web', '2/2', WAIT.timeout);
  await eventually(() => curl(`http://${address()}:8080/`), '<h1>It works</h1>');
});

test('Caddy serves a service on the network "proxy" by HTTPS', async () => {
  await docker('service update --detach --network-add proxy website_web');
  const readRoot = () => inside('caddy_caddy', 'cat /data/caddy/pki/authorities/local/root.crt');
  writeFileSync(join(folder, 'caddy.crt'), await vi.waitFor(readRoot, WAIT));
  await eventually(throughCaddy, '<h1>It works</h1>');
});

test('PostgreSQL and Redis accept their password, and require it', async () => {
  await eventually(() => psql('select 1'), '1');
  await psql("create table orders as select 'tea' as item");
  await eventually(() => redis('set drink coffee'), 'OK');
  expect(await inside('postgres_db', `psql -w -h ${address()} -U app 2>&1 || true`)).toContain('no password');
  expect(await inside('redis_redis', `redis-cli -h ${address()} get drink`)).toContain('NOAUTH');
});

const ADMIN = ['--user', `admin:${PASSWORD}`];

const status = (...args: string[]): Promise<string> =>
  curl('--no-fail-with-body', '--output', '/dev/null', '--write-out', '%{http_code}', ...args);

test('Matomo requires the password until its installation is complete', async () => {
  const page = `http://${address()}:8084/index.php`;
  const configure = (text: string) =>
    inside('matomo_web', `printf '${text}' >/var/www/html/config/config.ini.php`);
  await eventually(() => status(...ADMIN, page), '200');
  expect([await status(page), await status(`${page}/matomo.js`)]).toEqual(['401', '401']);
  await configure('[General]\\ninstallation_first_accessed = 1');
  expect(await status(page)).toBe('401');
  await configure('[database]\\nusername = matomo\\n[General]\\ninstallation_in_progress = 1');
  expect(await status(page)).toBe('401');
  await configure('[database]\\nusername = matomo');
  expect(await status(page)).toBe('200');
  await swarm('stack rm matomo');
});

test('WordPress installs itself into MariaDB, only for the owner of the password', async () => {
  const installer = `http://${address()}:8081/wp-admin/install.php`;
  await healthyContainer('wordpress_web');
  await eventually(() => curl(...ADMIN, installer), 'Installation');
  const form =
    'weblog_title=Field+notes&user_name=ada&admin_email=ada@blog.test&admin_password=x&admin_password2=x';
  for (const url of [installer, `${installer}/x`, installer.replace('install', '%69nstall')]) {
    expect(await status('--user', 'admin:guess', '--data', form, `${url}?step=2`)).toBe('401');
  }
  expect(await curl(...ADMIN, '--data', form, `${installer}?step=2`)).toContain('Success!');
  await inside('wordpress_web', 'echo photo >/var/www/html/wp-content/upload.txt');
  await expectData();
});

test('Prometheus finds the node exporter, which reports the name of its node', async () => {
  await eventually(() => prometheus('query=node_uname_info'), '"nodename":"h1"');
  pastSample = `query=node_uname_info&time=${String(Date.now() / 1000)}`;
});

test('the data survives when the containers are killed', async () => {
  const services = [
    'postgres_db',
    'redis_redis',
    'wordpress_db',
    'wordpress_web',
    'caddy_caddy',
    'grafana_prometheus',
  ];
  const killed = await Promise.all(services.map((service) => healthyContainer(service)));
  await docker('kill', ...killed);
  await Promise.all(services.map((service, index) => healthyContainer(service, killed[index])));
  await expectData();
  expect(await curl(`http://${address()}:8081/wp-content/upload.txt`)).toBe('photo\n');
  await eventually(throughCaddy, '<h1>It works</h1>');
  await eventually(() => prometheus(pastSample), '"nodename":"h1"');
});

test('the dumps in a backup restore PostgreSQL, MariaDB and Redis', async () => {
  const passphrase = join(fixture.folder, 'passphrase');
  writeFileSync(passphrase, 'only for this test, of course');
  const local = await fixture.swarm(
    'h1',
    `backup schedule --interval 24h --directory ${folder} --passphrase-file ${passphrase}`,
  );
  expect(local.stderr).toContain('is not shared storage');
  await mustCall(fixture.lab.host('h1').paths.apiSocket, {
    method: 'PUT',
    path: '/api/v1/cluster/backup-schedule',
    body: {
      destination: { type: 'folder', path: folder, allowLocal: true },
      frequency: { type: 'interval', intervalMs: 86_400_000 },
      retention: { last: 1 },
      passphrase: 'only for this test, of course',
      volumes: ['postgres_backup', 'wordpress_backup', 'redis_backup', 'redis_data'],
      // The stand-ins are in no registry, and add up to 2 GiB.
      images: false,
    },
  });
  await swarm('backup run');
  for (const service of ['postgres_db', 'wordpress_db', 'redis_redis']) {
    expect(await inside(service, 'ls /backup')).toBe('');
  }
  const mariadb = 'MYSQL_PWD=$(cat /run/secrets/db_password) mariadb wordpress';
  await psql('delete from orders');
  await inside('wordpress_db', `${mariadb} -e 'drop table wp_options'`);
  await redis('flushall');

  await Promise.all([
    swarm('volume restore --replace postgres_backup'),
    swarm('volume restore --replace wordpress_backup'),
    swarm('volume restore --replace redis_backup').then(() => swarm('volume restore --replace redis_data')),
  ]);
  await inside(
    'postgres_db',
    'pg_restore -U app -d app --clean --if-exists --single-transaction /backup/app.dump',
  );
  await inside('wordpress_db', `${mariadb} </backup/wordpress.sql`);
  await expectData();
  await inside('redis_redis', 'redis-server --dir /backup --port 6380 --daemonize yes');
  await eventually(() => inside('redis_redis', 'redis-cli -p 6380 get drink'), 'coffee');
});

test.each([
  ['postgres_db', 'app.dump', 'pg_dump: error'],
  ['wordpress_db', 'wordpress.sql', "mariadb-dump: Can't create"],
  ['redis_redis', 'dump.rdb', 'Error opening'],
])('a failed dump of %s fails the backup', async (service, file, error) => {
  await inside(service, `rm -f /backup/${file}; mkdir /backup/${file}`);
  const { exitCode, stdout, stderr } = await fixture.swarm('h1', 'backup run');
  await inside(service, `rmdir /backup/${file}`);
  expect(stdout + stderr).toContain(error);
  expect(exitCode).not.toBe(0);
});

test('the scheduled job of PostgreSQL writes a dump', async () => {
  await swarm('schedule run postgres_dump');
  const dump = await swarm('run postgres_dump', 'sh', '-c', 'pg_restore -f - /dumps/*.dump');
  expect(dump).toMatch(/^tea$/m);
});

test('a redeploy with a domain moves WordPress behind the ingress proxy, and keeps its data', async () => {
  // Caddy has the ports of the proxy.
  await docker('service rm caddy_caddy');
  await deploy('wordpress', ['HTTPS_DOMAIN=blog.test']);
  const root = join(folder, 'cluster.crt');
  writeFileSync(root, await vi.waitFor(() => swarm('certificate ca'), WAIT));
  await vi.waitFor(async () => {
    const page = await curl('--cacert', root, 'https://blog.test/');
    expect(page).toContain('<title>Field notes');
    expect(page).toContain('href="https://blog.test/');
  }, WAIT);
});
