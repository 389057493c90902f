import type { Command } from 'commander';

import { pathOf } from './usage/tree.ts';

/** How each command is used, by its path. Shown by `--help`; a test reads every line back through the parser. */
export const EXAMPLES: Readonly<Record<string, readonly string[]>> = {
  init: ['swarm init --advertise-addr 10.0.0.1'],
  join: ['swarm join --token SWMTKN-1-... 10.0.0.1:2377'],
  leave: ['swarm leave'],
  'node ls': ['swarm node ls', 'swarm node ls --format json'],
  'node add': [
    'swarm node add ssh://root@10.0.0.2',
    'swarm node add --manager --label zone=east ssh://ada@10.0.0.3 ssh://ada@10.0.0.4:2222',
  ],
  'node update': [
    'swarm node update --availability drain worker-2',
    'swarm node update --label-add zone=east worker-2',
  ],
  'node drain': [
    'swarm node drain worker-2',
    'swarm node drain --timeout 5m worker-2',
    'swarm node drain --move-volumes --to worker-3 worker-2',
  ],
  'node activate': ['swarm node activate worker-2'],
  'node ps': ['swarm node ps worker-2'],
  'node promote': ['swarm node promote worker-2'],
  'node rm': [
    'swarm node rm worker-2',
    'swarm node rm --uninstall worker-2',
    'swarm node rm --uninstall --purge worker-2 ssh://root@10.0.0.2',
  ],
  'service create': [
    'swarm service create --name web --replicas 3 --publish 8080:80 nginx:alpine',
    "swarm service create --name clock busybox sh -c 'while date; do sleep 1; done'",
  ],
  'service update': [
    'swarm service update --image nginx:1.28 web',
    'swarm service update --env-add LEVEL=debug --env-rm TRACE web',
  ],
  'service ls': ['swarm service ls', "swarm service ls --format '{{.Name}} {{.Replicas}}'"],
  'service inspect': ["swarm service inspect --format '{{.Spec.Task.Container.Image}}' web"],
  'service export': ['swarm service export web > compose.yaml'],
  'service ps': ['swarm service ps web'],
  'service scale': ['swarm service scale web=6 api=2'],
  'service versions': ['swarm service versions web'],
  'service rollback': ['swarm service rollback web', 'swarm service rollback --revision 4 web'],
  'service pull': ['swarm service pull web'],
  'service pause': ['swarm service pause web'],
  'service resume': ['swarm service resume web'],
  'service restart': ['swarm service restart web'],
  'service rm': ['swarm service rm web api'],
  'service logs': ['swarm service logs --follow web'],
  'stack plan': ['swarm stack plan -c compose.yaml shop'],
  'stack rollback': ['swarm stack rollback --plan shop', 'swarm stack rollback --revision 3 shop'],
  'stack deploy': [
    'swarm stack deploy -c compose.yaml shop',
    'swarm stack deploy --template gitea -e DOMAIN=git.example.com code',
    'swarm stack deploy --git https://git.example/team/shop.git --ref main --every 5m shop',
  ],
  'stack git': ['swarm stack git shop', 'swarm stack git --now shop', 'swarm stack git --stop shop'],
  'stack export': ['swarm stack export shop > compose.yaml'],
  'stack diff': ['swarm stack diff -c compose.yaml shop'],
  'stack ps': ['swarm stack ps shop'],
  'stack rm': ['swarm stack rm shop'],
  'template ls': ['swarm template ls'],
  'template show': ['swarm template show wordpress > compose.yaml'],
  'task ls': ['swarm task ls', 'swarm task ls --format json'],
  'secret create': [
    'swarm secret create db_password password.txt',
    'printf %s "$PASSWORD" | swarm secret create db_password -',
  ],
  'secret compare': [
    'printf %s "$PASSWORD" | swarm secret compare db_password',
    'swarm secret compare --with db_password.1 db_password',
  ],
  'secret rotate': [
    'swarm secret rotate db_password password.txt',
    'swarm secret rotate --service web db_password password.txt',
    'swarm secret rotate --continue db_password',
  ],
  'config create': ['swarm config create nginx_conf nginx.conf'],
  'config rotate': ['swarm config rotate nginx_conf nginx.conf'],
  'registry login': [
    'swarm registry login --username ada registry.example.com',
    'swarm registry login --credential-helper ecr-login 123456789012.dkr.ecr.eu-west-1.amazonaws.com',
  ],
  'registry logout': ['swarm registry logout registry.example.com'],
  'notification set': [
    'swarm notification set --webhook slack --url-file address.txt team',
    'swarm notification set --smtp mail.example.com --username skep --from skep@example.com --to ops@example.com --least error mail',
  ],
  'notification test': ['swarm notification test team'],
  'notification rm': ['swarm notification rm team'],
  update: [
    'swarm update --dispatcher-heartbeat 5s',
    'swarm update --autolock true',
    'swarm update --volume-failover false',
    'swarm update --deployer-rights host.paths,host.network',
  ],
  backup: ['swarm backup cluster.backup --passphrase-file passphrase.txt'],
  'backup schedule': [
    'swarm backup schedule',
    'swarm backup schedule --at 03:30 --folder /mnt/backups --volumes --images',
    'swarm backup schedule --every 6h --s3 https://s3.eu-west-1.amazonaws.com --region eu-west-1 --bucket skep --access-key AKIA...',
  ],
  'backup run': ['swarm backup run'],
  'backup rm': ['swarm backup rm skep-2hq5xk0v4m1n-20261129T033000Z.backup'],
  'backup restore-images': ['swarm backup restore-images', 'swarm backup restore-images --node worker-2'],
  'backup check': ['swarm backup check'],
  'backup restore-volume': [
    'swarm backup restore-volume data',
    'swarm backup restore-volume worker-2/data --to worker-3',
  ],
  'network create': ['swarm network create front'],
  'volume create': ['swarm volume create data'],
  'volume ls': ['swarm volume ls', 'swarm volume ls --size --node worker-2'],
  'volume inspect': ['swarm volume inspect shop_pgdata'],
  'volume rm': ['swarm volume rm data', 'swarm volume rm --node worker-2 shop_pgdata'],
  'volume move': ['swarm volume move shop_pgdata --to worker-3', 'swarm volume move --detach shop_pgdata'],
  'volume use': [
    'swarm volume use shop_pgdata --node worker-2',
    'swarm volume use shop_pgdata --node worker-3 --empty',
  ],
  'volume restore': [
    'swarm volume restore shop_pgdata --to worker-3',
    'swarm volume restore worker-2/shop_pgdata --as pgdata_yesterday',
    'swarm volume restore shop_pgdata --replace',
  ],
  'volume transfers': ['swarm volume transfers'],
  'volume cancel': ['swarm volume cancel shop_pgdata'],
  recover: ['swarm recover --dry-run', 'swarm recover worker-2 --to worker-3', 'swarm recover --finish'],
  'image ls': ['swarm image ls', 'swarm image ls --all-nodes', 'swarm image ls shop:2'],
  'image pull': ['swarm image pull nginx:1.28'],
  build: [
    'swarm build --tag shop:2 .',
    'swarm build --tag shop:2 --secret id=npm,src=.npmrc --ssh default .',
    'swarm build --output dist .',
  ],
  'image push': [
    'swarm image push --all-nodes shop:2',
    'swarm image push --from worker-1 --node worker-2 --node worker-3 shop:2',
  ],
  'user create': ['swarm user create --role deployer ada', 'swarm user create --link ada'],
  'user update': ['swarm user update --password ada', 'swarm user update --role operator ada'],
  'token create': ['swarm token create --role deployer --days 90 ci'],
  ps: ['swarm ps', 'swarm ps web'],
  version: ['swarm version'],
  logs: ['swarm logs --follow web'],
  why: ['swarm why web', 'swarm why web.1', 'swarm why --format json worker-2'],
  exec: ['swarm exec -it web.1 sh', 'swarm exec web.1 cat /etc/hosts'],
  events: ['swarm events --follow'],
  top: [
    'swarm top',
    'swarm top tasks --sort memory',
    'swarm top tasks web',
    'swarm top services --no-stream',
    'swarm top services --since 24h',
  ],
  upgrade: [
    'swarm upgrade --dry-run skep_0.3.0_amd64.deb',
    'swarm upgrade --parallel 5 skep_0.3.0_amd64.deb',
  ],
  'upgrade status': ['swarm upgrade status'],
  'upgrade resume': ['swarm upgrade resume'],
  doctor: ['swarm doctor'],
  'machine create': ['swarm machine create', 'swarm machine create --cpus 2 --memory 4g --disk 20g work'],
  'machine start': ['swarm machine start'],
  'machine stop': ['swarm machine stop work'],
  'machine ssh': ['swarm machine ssh', 'swarm machine ssh work journalctl -u skep'],
  'machine env': ['eval "$(swarm machine env work)"'],
  'machine rm': ['swarm machine rm work'],
  login: ['swarm login https://10.0.0.1:8377'],
};

/** Adds the examples to the help of every command that has some. */
export function addExamples(program: Command): void {
  for (const command of program.commands.flatMap((noun) => [noun, ...noun.commands])) {
    const examples = EXAMPLES[pathOf(command)];
    if (examples !== undefined) {
      command.addHelpText('after', `\nExamples:\n${examples.map((line) => `  ${line}`).join('\n')}`);
    }
  }
}
