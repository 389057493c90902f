import { describe, expect, test } from 'vitest';

import { createProgram } from '../program.ts';
import { currentName } from './legacy-names.ts';
import { allCommands, pathOf } from './tree.ts';

/** The commands and flags of 0.1.0, which scripts rely on. */
const RELEASED: Readonly<Record<string, string>> = {
  '': '-H --host --token --ca-file --context -v --version',
  init: '--advertise-addr --listen-addr --data-path-addr --availability --autolock --force-new-cluster',
  join: '--token --advertise-addr --data-path-addr --availability',
  leave: '-f --force',
  'join-token': '-q --quiet --rotate',
  ca: '--fingerprint',
  info: '--format',
  update: '--autolock',
  'unlock-key': '-q --quiet --rotate',
  unlock: '',
  backup: '--passphrase-file',
  restore: '--passphrase-file --advertise-addr --listen-addr --data-path-addr',
  node: '',
  'node ls': '-q --quiet --format',
  'node update': '--availability --role --label-add --label-rm',
  'node inspect': '',
  'node ps': '--filter --no-trunc -q --quiet --format',
  'node promote': '',
  'node demote': '',
  'node rm': '-f --force',
  service: '',
  'service create':
    '--name --replicas --mode -p --publish --network --constraint --placement-pref -e --env --env-file --mount --secret --config -l --label --container-label --cap-add --cap-drop --add-host --dns -d --detach -q --quiet -u --user -w --workdir --hostname --entrypoint --stop-signal --stop-grace-period --read-only --init -t --tty --limit-memory --limit-cpu --limit-pids --reserve-memory --reserve-cpu --replicas-max-per-node --restart-condition --restart-delay --restart-max-attempts --restart-window --health-cmd --health-interval --health-timeout --health-retries --health-start-period --no-healthcheck --endpoint-mode --log-driver --log-opt --update-parallelism --update-delay --update-monitor --update-failure-action --update-max-failure-ratio --update-order --rollback-parallelism --rollback-delay --rollback-monitor --rollback-failure-action --rollback-max-failure-ratio --rollback-order',
  'service update':
    '--image --args --replicas --force --rollback -d --detach -q --quiet --env-add --env-rm --publish-add --publish-rm --constraint-add --constraint-rm --mount-add --mount-rm --network-add --network-rm --secret-add --secret-rm --config-add --config-rm --label-add --label-rm --container-label-add --container-label-rm -u --user -w --workdir --hostname --entrypoint --stop-signal --stop-grace-period --read-only --init -t --tty --limit-memory --limit-cpu --limit-pids --reserve-memory --reserve-cpu --replicas-max-per-node --restart-condition --restart-delay --restart-max-attempts --restart-window --health-cmd --health-interval --health-timeout --health-retries --health-start-period --no-healthcheck --endpoint-mode --log-driver --log-opt --update-parallelism --update-delay --update-monitor --update-failure-action --update-max-failure-ratio --update-order --rollback-parallelism --rollback-delay --rollback-monitor --rollback-failure-action --rollback-max-failure-ratio --rollback-order',
  'service ls': '--filter -q --quiet --format',
  'service inspect': '',
  'service ps': '--filter --no-trunc -q --quiet --format',
  'service scale': '-d --detach -q --quiet',
  'service versions': '-q --quiet --format',
  'service rollback': '--revision -d --detach -q --quiet',
  'service restart': '-d --detach -q --quiet',
  'service rm': '',
  'service logs': '-f --follow -n --tail --since -t --timestamps --raw',
  stack: '',
  'stack plan': '-c --compose-file -e --env --env-file',
  'stack deploy': '-c --compose-file -e --env --env-file -m --message --no-prune -d --detach -q --quiet',
  'stack ls': '-q --quiet --format',
  'stack services': '',
  'stack ps': '--filter --no-trunc -q --quiet --format',
  'stack config': '--revision --json',
  'stack logs': '-f --follow -n --tail --since -t --timestamps --raw',
  'stack rm': '',
  task: '',
  'task ls': '--filter --no-trunc -q --quiet --format',
  'task inspect': '',
  secret: '',
  'secret create': '-l --label',
  'secret ls': '-q --quiet --format',
  'secret inspect': '',
  'secret rm': '',
  config: '',
  'config create': '-l --label',
  'config ls': '-q --quiet --format',
  'config inspect': '',
  'config rm': '',
  network: '',
  'network create': '-d --driver --subnet --gateway --internal --attachable -o --opt -l --label',
  'network ls': '-q --quiet --format',
  'network inspect': '',
  'network rm': '',
  container: '',
  'container ls': '-q --quiet --format',
  'container inspect': '',
  'container rm': '-f --force',
  image: '',
  'image ls': '-q --quiet --format',
  'image inspect': '',
  'image rm': '-f --force',
  volume: '',
  'volume ls': '-q --quiet --format',
  'volume inspect': '',
  'volume rm': '-f --force',
  build:
    '-t --tag -f --file --build-arg --label --target --platform --network --add-host --no-cache --cache-from --pull -q --quiet',
  logs: '-f --follow -n --tail --since -t --timestamps --raw',
  exec: '-i --interactive -t --tty -u --user -w --workdir -e --env',
  events: '-f --follow -n --limit --format',
  top: '--format',
  doctor: '',
  context: '',
  'context ls': '',
  'context use': '',
  'context rm': '',
  login: '-u --user --password-stdin --ca-fingerprint --name --days',
  completion: '',
};

function currentPath(path: string): string {
  const [noun = '', verb] = path.split(' ');
  return verb === undefined ? noun : `${noun} ${currentName(noun, verb)}`;
}

describe('compatibility with 0.1.0', async () => {
  const commands = new Map(allCommands(await createProgram()).map((command) => [pathOf(command), command]));

  test.each(Object.entries(RELEASED))('keeps %s and its flags', (path, flags) => {
    const declared = commands.get(currentPath(path))?.options.flatMap(({ long, short }) => [long, short]);
    expect(declared).toEqual(expect.arrayContaining(flags.split(' ').filter(Boolean)));
  });

  test('keeps the aliases list and remove', () => {
    const aliases = ['node ls', 'service ls', 'service rm'].map((path) => commands.get(path)?.aliases());
    expect(aliases).toEqual([['list'], ['list'], ['remove']]);
  });
});
