import type { CliStep } from './cli-step.ts';
import { GIT_URL } from './client-lab.ts';

const PENDING = '--constraint node.hostname==none --detach $IMAGE';

/** Limits steps to the releases that have the command `requires`. */
const feature = (requires: string, steps: readonly CliStep[]): CliStep[] =>
  steps.map(([caller, command, args = '', options]) => [caller, command, args, { ...options, requires }]);

/** They replace the backup schedule. */
export const IMAGE_BACKUP_STEPS: readonly CliStep[] = feature('backup restore-images', [
  ['h1', 'build', '--tag local:1 @image'],
  [
    'deployer',
    'service create',
    '--name local --constraint node.hostname==h1 --stop-signal KILL local:1 sleep 9999',
  ],
  ['admin', 'backup schedule', '--every 24h --directory @backups --images --passphrase-file @passphrase'],
  ['admin', 'backup run'],
  ['admin', 'backup restore-images'],
  ['deployer', 'service rm', 'local'],
]);

/** Steps for features that not every release has. They need h2 in the cluster, and remove their services. */
export const FEATURE_STEPS: readonly CliStep[] = [
  ...feature('service autoscale set', [
    ['deployer', 'service create', `--name auto ${PENDING}`],
    ['deployer', 'service autoscale set', '--min 1 --max 2 --cpu 0.5 auto'],
    ['viewer', 'service autoscale ls', '', { output: /\bauto\b/ }],
    ['viewer', 'service autoscale status', 'auto'],
    ['deployer', 'service autoscale rm', 'auto'],
    ['deployer', 'service webhook create', 'auto'],
    ['deployer', 'service webhook rotate', 'auto'],
    ['viewer', 'service webhook inspect', 'auto', { output: /auto\/redeploy/ }],
    ['deployer', 'service webhook rm', 'auto'],
    ['deployer', 'service rm', 'auto'],
  ]),
  ...feature('schedule run', [
    ['deployer', 'service create', '--name job --schedule=@yearly --detach $IMAGE echo finished'],
    ['operator', 'schedule run', '--wait job'],
    ['operator', 'schedule suspend', 'job'],
    ['operator', 'schedule resume', 'job'],
    ['viewer', 'schedule ls', '', { output: /\bjob\b/ }],
    ['viewer', 'schedule inspect', 'job', { output: /yearly/ }],
    ['viewer', 'schedule history', 'job'],
    ['viewer', 'schedule logs', 'job', { output: /finished/ }],
    ['deployer', 'service rm', 'job'],
  ]),
  ...feature('domain ls', [
    ['deployer', 'service create', `--name site --domain cli.internal --domain-opt port=80 ${PENDING}`],
    ['viewer', 'domain ls', '', { output: /cli\.internal/ }],
    ['admin', 'proxy update', '--http-port 8082'],
    ['viewer', 'proxy inspect', '', { output: /8082/ }],
    ['viewer', 'proxy ls', '', { output: /h1/ }],
    ['viewer', 'certificate inspect', 'cli.internal', { output: /BEGIN CERTIFICATE/, polls: true }],
    ['operator', 'certificate renew', '--detach cli.internal'],
    ['viewer', 'certificate ca', '', { output: /BEGIN CERTIFICATE/ }],
    ['admin', 'certificate settings', '--email=cli@example.com'],
    ['admin', 'certificate upload', '--cert @cert.pem --key @key.pem own'],
    ['viewer', 'certificate ls', '', { output: /\bown\b/ }],
    ['admin', 'certificate rm', 'own'],
    ['deployer', 'service rm', 'site'],
  ]),
  ...feature('volume move', [
    ['admin', 'volume move', '--to h2 --wait $BOUND_VOLUME'],
    ['admin', 'volume use', '--node h2 rows'],
    ['admin', 'volume cancel', '--detach $TRANSFER', { freezesWorker: true }],
    ['viewer', 'volume transfers', '', { output: /rows.*cancelled/i, polls: true }],
    ['deployer', 'service rm', 'rows'],
  ]),
  ...feature('builds ls', [
    ['deployer', 'build', '--node h1 --tag remote:1 @image'],
    ['h1', 'image load', '--node h1 --input @image.tar'],
    ['deployer', 'builds ls', '', { output: /remote:1/ }],
    ['deployer', 'builds cancel', '$RUNNING_BUILD'],
    ['deployer', 'builds logs', '$COMPLETE_BUILD'],
  ]),
  ['admin', 'docker enable'],
  ['viewer', 'docker status', '', { output: /2376/, polls: true }],
  ['viewer', 'docker context', 'remote'],
  ['viewer', 'docker cert create', '--replace --output @docker cli'],
  ['viewer', 'docker cert ls', '', { output: /\bcli\b/ }],
  ['viewer', 'docker cert rm', 'cli'],
  ['admin', 'docker rotate-ca', '--yes'],
  ['admin', 'docker disable'],
  [
    'h1',
    'docker dial-stdio',
    '--socket $DOCKER_SOCKET',
    { input: 'GET /_ping HTTP/1.0\r\n\r\n', output: /200 OK/ },
  ],
  ['admin', 'template repo add', `--path templates team ${GIT_URL}`],
  ['deployer', 'template repo refresh', 'team'],
  ['deployer', 'template repo ls', '', { output: /team/ }],
  ['admin', 'template repo rm', 'team'],
  ['deployer', 'run', '--interactive web cat', { input: 'typed', output: /typed/ }],
  ['deployer', 'cp', '@value web.1:/copied'],
  ['viewer', 'rebalance', '--dry-run'],
  ['admin', 'network rotate-keys'],
  ['viewer', 'system df', '', { output: /h2/ }],
  ['h1', 'system prune', '--force'],
];
