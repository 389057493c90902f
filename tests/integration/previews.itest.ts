import { chmodSync, mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';

import { afterAll, beforeAll, expect, test, vi } from 'vitest';

import type { PreviewView, PreviewsView } from '@skep/contract';
import type { GiteaUser } from '@skep/controlplane/testing';
import { mustCall } from '@skep/lab';

import { LabFixture } from './lab-fixture.ts';
import { startLabGitea, type LabGitea } from './lab-gitea.ts';
import { writePostgresContext } from './tutorial-images.ts';

/* From a pull request in a real Gitea to its preview and back. The tests run in order and share state. */

const fixture = new LabFixture({ hosts: 3, managers: 3, readsHistory: true });
vi.setConfig({ testTimeout: 180_000 });

const HOSTS = ['h1', 'h2', 'h3'];
const WAIT = { timeout: 60_000, interval: 250 };
const CONTEXT = 'skep/shop/preview';
const SQL = 'psql -v ON_ERROR_STOP=1 -U postgres -Atc';

let gitea: LabGitea;
let ada: GiteaUser;
let repo = '';

const swarm = (...args: string[]): Promise<string> => fixture.swarmOk('h1', ...args);
const api = <T>(method: string, path: string, host = 'h1'): Promise<T> =>
  mustCall(fixture.lab.host(host).paths.apiSocket, { method, path: `/api/v1${path}` }) as Promise<T>;

function file(name: string, text: string | Buffer): string {
  writeFileSync(join(fixture.folder, name), text);
  return join(fixture.folder, name);
}

const compose = (extra = ''): string => `services:
  web:
    build: .
    init: true
    environment: { COLOR: '\${COLOR:-none}', PAYMENT_KEY: '\${PAYMENT_KEY:-none}' }
    secrets: [password]
    ports: ['8080:3000']
    depends_on: [db]
    healthcheck: { test: 'wget -qO- http://127.0.0.1:3000/', start_period: 60s, start_interval: 250ms }
    deploy:
      replicas: 2
      update_config: { order: start-first, monitor: 200ms }
      labels: { skep.domain: shop.test, skep.domain.port: 3000 }
    ${extra}
  db:
    image: ${fixture.report.registry}/library/postgres:17
    environment: { POSTGRES_PASSWORD_FILE: /run/secrets/password }
    secrets: [password]
    volumes: ['data:/var/lib/postgresql/data']
    healthcheck: { test: 'pg_isready -h 127.0.0.1', start_period: 60s, start_interval: 250ms }
    deploy: { update_config: { monitor: 200ms } }
volumes: { data: { name: shop-data } }
secrets: { password: { external: true } }
`;

const dockerfile = (version: string): Record<string, string> => ({
  Dockerfile: `FROM ${fixture.image}
RUN mkdir /site && echo ${version} >/version
CMD ["sh", "-c", "echo $(cat /version) $COLOR $PAYMENT_KEY $(cat /run/secrets/password) >/site/index.html; exec httpd -f -p 3000 -h /site"]`,
});

async function page(domain: string, ...args: string[]): Promise<string> {
  const to = `::${fixture.lab.host('h3').paths.address}:`;
  const common = ['-sSk', '--max-time', '25', '--noproxy', '*', '--connect-to', to, '-w', '%{http_code}'];
  return (await fixture.client('curl', ...common, ...args, `https://${domain}/`)).stdout.replace('\n', ' ');
}

const preview = (number: number): Promise<string> =>
  page(`shop-pr-${String(number)}.preview.test`, '-u', 'qa:letmein');

const itemOf = async (number: number, host?: string): Promise<PreviewView | undefined> =>
  (await api<PreviewsView>('GET', '/stacks/shop/previews', host)).items.find(
    (each) => each.pullRequest?.number === number,
  );

const reaches = (number: number, fields: Partial<PreviewView>, host?: string): Promise<void> =>
  vi.waitFor(async () => expect(await itemOf(number, host)).toMatchObject(fields), WAIT);

const hasStatus = (sha: string, fields: object): Promise<void> =>
  vi.waitFor(
    async () =>
      expect(await gitea.server.statuses(repo, sha)).toContainEqual(
        expect.objectContaining({ context: CONTEXT, ...fields }),
      ),
    WAIT,
  );

/** Returns the volumes, images, networks and containers on all hosts that have a text in their name. */
async function leftovers(text: string): Promise<string[]> {
  const lists = HOSTS.flatMap((host) =>
    [['volume', 'ls'], ['images'], ['network', 'ls'], ['ps', '-a']].map((args) =>
      fixture.dockerOk(host, ...args),
    ),
  );
  return (await Promise.all(lists)).flatMap((list) => list.split('\n')).filter((line) => line.includes(text));
}

async function propose(
  branch: string,
  files: Record<string, string>,
): Promise<{ number: number; sha: string }> {
  const sha = await gitea.server.commitFiles(ada, repo, branch, files, { from: 'main' });
  return { sha, number: await gitea.server.openPullRequest(ada, repo, branch) };
}

beforeAll(async () => {
  const context = join(fixture.folder, 'postgres');
  const tag = `${fixture.report.registry}/library/postgres:17`;
  writePostgresContext(context, fixture.image);
  await swarm('build --tag', tag, context);
  await fixture.dockerOk('h1', 'push', tag);
  gitea = await startLabGitea(fixture.lab, 'h2');
  ada = await gitea.server.createUser('ada', { scopes: ['all'] });
  repo = await gitea.server.createRepository(ada, 'shop');
  await gitea.server.commitFiles(ada, repo, 'main', { 'compose.yaml': compose(), ...dockerfile('v1') });
  await swarm('secret create password', file('password', 'of-production'));
  const deploy = `stack deploy --git ${gitea.inbound.url}/${repo}.git --webhook -e PAYMENT_KEY=live shop`;
  const { stdout, stderr } = await fixture.swarm('h1', deploy);
  const [, path = '', secret = ''] =
    /webhook: \S*?(\/api\/\S+)\nsecret: +(\S+)/.exec(`${stdout}${stderr}`) ?? [];
  expect(secret, stderr).not.toBe('');
  await gitea.server.addWebhook(repo, `${gitea.webhooks.url}${path}`, secret, [
    'push',
    'pull_request_only',
    'pull_request_sync',
  ]);
}, 240_000);

afterAll(() => gitea.stop());

test('a token that the server rejects is not stored, and a good one turns previews on', async () => {
  const enable =
    'preview enable --domain preview.test --forge gitea --sleep-after 10s -e COLOR=pink --token-file';
  const rejected = await fixture.swarm('h1', enable, file('token', 'f'.repeat(40)), 'shop');
  expect(rejected.stderr).toMatch(/token.*write:repository/);
  expect(await swarm('preview settings shop')).toBe('Previews of shop are off.');
  const token = await gitea.server.createToken(ada, ['write:repository', 'write:issue', 'read:user']);
  // As Windows PowerShell saves it.
  expect(await swarm(enable, file('token', Buffer.from(`\uFEFF${token}\r\n`, 'utf16le')), 'shop')).toContain(
    '*.preview.test',
  );
  await swarm('--project previews secret create password', file('password', 'of-previews'));
  await swarm('--project previews secret create users', file('users', 'qa:letmein\n'));
  await swarm('preview enable --basic-auth users shop');
  await vi.waitFor(async () => expect(await swarm('audit ls')).toContain('previews.use'), WAIT);
  expect(JSON.stringify(await api('GET', '/stacks/shop/previews'))).not.toMatch(new RegExp(`${token}|pink`));
});

test('a pull request gets a protected preview without the secrets of production, a status and one comment', async () => {
  const { number, sha } = await propose('search', dockerfile('v2'));
  await hasStatus(sha, { state: 'success', targetUrl: 'https://shop-pr-1.preview.test/' });
  expect(await preview(number)).toBe('v2 pink none of-previews 200');
  expect(await page('shop-pr-1.preview.test')).toMatch(/401$/);
  expect(await page('shop.test')).toBe('v1 none live of-production 200');
  expect(await swarm('--project previews service ls')).not.toContain('8080');

  const pushed = await gitea.server.commitFiles(ada, repo, 'search', dockerfile('v3'));
  await hasStatus(pushed, { state: 'success' });
  expect(await preview(number)).toBe('v3 pink none of-previews 200');
  await vi.waitFor(async () => {
    const comments = await gitea.server.comments(repo, number);
    expect(comments.map(({ body }) => body)).toEqual([
      expect.stringMatching(new RegExp(`Live\n.*${pushed}\n.*https://shop-pr-1.preview.test/\n`)),
    ]);
  }, WAIT);
});

test('a preview sleeps, and the next request wakes it', async () => {
  await reaches(1, { isSleeping: true });
  expect(await swarm('preview ls shop')).toMatch(/previews--shop-pr-1 +#1 search +\w{7} +sleeping/);
  expect(await preview(1)).toBe('v3 pink none of-previews 200');
});

test('a commit that requests host access, or does not build, fails and leaves the last one running', async () => {
  const mounted = await gitea.server.commitFiles(ada, repo, 'search', {
    'compose.yaml': compose("volumes: ['/etc:/host']"),
  });
  await hasStatus(mounted, { state: 'failure' });
  expect((await itemOf(1))?.error).toContain('previews get no host access');
  const broken = await gitea.server.commitFiles(ada, repo, 'search', {
    'compose.yaml': compose(),
    Dockerfile: `FROM ${fixture.image}\nRUN false`,
  });
  await hasStatus(broken, { state: 'failure' });
  expect((await fixture.swarm('h1', 'doctor')).stdout).toContain('Previews of shop have failed: shop-pr-1.');
  expect(await preview(1)).toBe('v3 pink none of-previews 200');
});

test('an outage of the Git server removes nothing, and a closed request is removed without its webhook', async () => {
  gitea.inbound.cut();
  gitea.webhooks.cut();
  await gitea.server.closePullRequest(ada, repo, 1);
  expect((await fixture.swarm('h1', 'preview sync shop')).exitCode).not.toBe(0);
  expect(await preview(1)).toBe('v3 pink none of-previews 200');
  expect(await leftovers('shop-pr-1')).toContainEqual(
    expect.stringContaining('previews--shop-pr-1_shop-data'),
  );
  gitea.inbound.isCut = false;
  await vi.waitFor(async () => expect(await itemOf(1)).toBeUndefined(), WAIT);
  gitea.webhooks.isCut = false;
  await vi.waitFor(async () => expect(await leftovers('shop-pr-1')).toEqual([]), {
    ...WAIT,
    timeout: 15_000,
  });
  expect(await gitea.server.comments(repo, 1)).toMatchObject([
    { body: expect.stringContaining('Removed') as unknown },
  ]);
  expect(await page('shop.test')).toBe('v1 none live of-production 200');
});

test('a fork is built only after the approval of its commit', async () => {
  const eve = await gitea.server.createUser('eve', { scopes: ['all'] });
  const fork = await gitea.server.fork(eve, repo);
  const sha = await gitea.server.commitFiles(eve, fork, 'fix', dockerfile('fork-1'), { from: 'main' });
  const number = await gitea.server.openPullRequest(eve, repo, 'eve:fix');
  await hasStatus(sha, { state: 'pending' });
  expect(await itemOf(number)).toMatchObject({ state: 'awaitingApproval' });
  expect(await swarm('builds ls --all-projects')).not.toContain('shop-pr-2');
  expect((await fixture.swarm('h1', 'preview approve --commit 0000000 shop 2')).stderr).toContain(
    'review that commit',
  );
  expect(await swarm(`preview approve --commit ${sha.slice(0, 7)} shop 2`)).toBe(
    'https://shop-pr-2.preview.test/',
  );
  expect(await preview(number)).toBe('fork-1 pink none of-previews 200');

  const commit = await gitea.server.commitFiles(eve, fork, 'fix', dockerfile('fork-2'));
  await reaches(number, { commit, state: 'awaitingApproval', deployedCommit: sha });
  expect(await preview(number)).toBe('fork-1 pink none of-previews 200');
  await swarm('preview rm shop 2');
  expect(await swarm('audit ls')).toMatch(
    /preview\.remove[^]*preview\.approve|preview\.approve[^]*preview\.remove/,
  );
});

test('a preview starts from the scrubbed backup of production, also if the leader is lost meanwhile', async () => {
  const folder = join(fixture.folder, 'backups');
  mkdirSync(folder);
  chmodSync(fixture.folder, 0o755);
  chmodSync(folder, 0o777);
  await swarm(
    'backup schedule --interval 6h --directory',
    folder,
    '--passphrase-file',
    file('passphrase', 'only for this test, of course\n'),
  );
  await swarm('exec shop_db sh -c', `${SQL} "create table users as select 'ada@real.example' as email"`);
  await swarm(
    'exec shop_db sh -c',
    `${SQL} "create role app login password 'a'" -c "create role report login password 'b'"`,
  );
  await swarm('stack backup shop');

  await swarm(
    'preview enable --sleep-after 0 --seed shop --scrub-service db --scrub',
    `${SQL} 'update nothing set a = 1'`,
    'shop',
  );
  const { number } = await propose('profile', dockerfile('v4'));
  await reaches(number, { state: 'failed' });
  expect((await itemOf(number))?.error).toContain('relation "nothing" does not exist');
  expect(await preview(number)).not.toMatch(/200$/);
  await vi.waitFor(async () => expect(await leftovers('shop-pr-3')).toEqual([]), WAIT);

  await swarm(
    'preview enable --scrub',
    `sleep 3; ${SQL} "update users set email = 'x@example.com'" -c "alter role app password 'c'"`,
    'shop',
  );
  await swarm('preview redeploy --detach shop 3');
  await vi.waitFor(
    async () => expect(await swarm('--project previews service ls')).toMatch(/shop-pr-3_db.* 1\/1/),
    WAIT,
  );
  expect(await preview(number)).not.toMatch(/200$/);
  const leader = await fixture.leader('h1');
  await fixture.lab.host(leader).killManager();
  await reaches(
    number,
    { state: 'live' },
    HOSTS.find((host) => host !== leader),
  );
  await fixture.lab.start(leader);
  expect(await preview(number)).toBe('v4 pink none of-previews 200');
  expect(await swarm('--project previews exec shop-pr-3_db sh -c', `${SQL} 'table users'`)).toBe(
    'x@example.com',
  );
  const inPreview = (command: string): Promise<string> =>
    swarm('--project previews exec shop-pr-3_db sh -c', command);
  expect(await inPreview('grep -rl ada@real.example $PGDATA | wc -l')).toBe('0');
  expect(
    await inPreview(`${SQL} 'select rolname from pg_authid where rolpassword is not null order by 1'`),
  ).toBe('app\npostgres');
  expect(await inPreview(`PGPASSWORD=of-previews ${SQL} 'select 1' -h db`)).toBe('1');
  expect(await leftovers('.skep-')).toEqual([]);
  expect(await swarm('exec shop_db sh -c', `${SQL} 'table users'`)).toBe('ada@real.example');
});

test('branches get previews up to the maximum, and turning previews off removes them all', async () => {
  await gitea.server.commitFiles(ada, repo, 'release/2', dockerfile('v5'), { from: 'main' });
  await swarm('preview enable --no-seed --max 1 --branch release/* shop');
  expect(await swarm('preview ls shop')).toMatch(/shop-release-2 +release\/2 +\w{7} +queued/);
  await swarm('preview rm shop 3');
  await vi.waitFor(
    async () =>
      expect(await page('shop-release-2.preview.test', '-u', 'qa:letmein')).toBe(
        'v5 pink none of-previews 200',
      ),
    WAIT,
  );
  await swarm('preview disable --yes shop');
  await vi.waitFor(
    async () => expect(await api('GET', '/stacks/shop/previews')).toEqual({ settings: null, items: [] }),
    WAIT,
  );
  await vi.waitFor(async () => expect(await leftovers('previews--shop')).toEqual([]), WAIT);
  expect(await swarm('exec shop_db sh -c', `${SQL} 'table users'`)).toBe('ada@real.example');
});
