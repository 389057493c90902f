import { RISKS } from '../migrate/plan/findings.ts';
import type { MigrateFlags, runMigrate } from '../migrate/run.ts';
import { collect, type Command } from './command.ts';

/** Registers `swarm migrate`, which moves stacks and their data from Docker. */
export function registerMigrate(program: Command): void {
  const group = program
    .command('migrate')
    .description('move stacks, services and Compose projects from Docker');
  const register = (action: Parameters<typeof runMigrate>[0], description: string): Command =>
    addSourceOptions(group.command(`${action} [name...]`).description(description)).handle<MigrateFlags>(
      async ({ connection, options, args }) => {
        // Loaded on demand, because its schemas would slow down the start of every command.
        await (await import('../migrate/run.ts')).runMigrate(action, connection, args, options);
      },
    );
  addPlanOptions(register('plan', 'show what would move, what differs and what blocks, and change nothing'))
    .examples(
      'swarm migrate plan',
      'swarm migrate plan --from ssh://root@docker-1 shop',
      'swarm migrate plan --compose',
    )
    .option('--format <text|json>', 'output format', 'text');
  addChangeOptions(
    addPlanOptions(register('apply', 'copy the data, stop the services in Docker and start them in Skep')),
  )
    .examples(
      'swarm migrate apply --from ssh://root@docker-1 shop',
      'swarm migrate apply --prepare-only shop',
    )
    .option('--prepare-only', 'copy everything, but stop nothing')
    .option(
      '--helper-image <image>',
      'image with GNU tar and find that reads volumes and secrets in Docker',
      'debian:stable-slim',
    );
  addChangeOptions(
    register('undo', 'remove the moved services from Skep and start them in Docker again'),
  ).examples('swarm migrate undo --from ssh://root@docker-1 shop');
}

function addSourceOptions(command: Command): Command {
  return command
    .option(
      '--from <docker-host>',
      'Docker manager: unix://PATH, ssh://USER@HOST or tcp://HOST:2376',
      'unix:///var/run/docker.sock',
    )
    .option(
      '--source-node <node=docker-host>',
      'address of another Docker node (repeatable; default: like --from, with the address of the node)',
      collect,
    )
    .option('--cert-path <path>', 'directory with ca.pem, cert.pem and key.pem for tcp://')
    .option('-i, --identity <file>', 'private key for ssh://')
    .option('--compose', "select the host's Compose projects instead of the swarm")
    .option(
      '--node <old=new>',
      'Skep node that takes over from a Docker node (repeatable; default: same host, same name, or in order)',
      collect,
    );
}

function addPlanOptions(command: Command): Command {
  return command
    .option('--together', 'stop and start all stacks at once, instead of one by one')
    .option('--allow <risk>', `accept a blocker: ${RISKS.join(', ')} (repeatable)`, collect);
}

function addChangeOptions(command: Command): Command {
  return command
    .option('--output-dir <path>', 'directory for the generated Compose files', 'skep-migration')
    .option('--timeout <duration>', 'maximum time to wait for the services to start')
    .option('-y, --yes', 'do not prompt')
    .option('-q, --quiet', 'suppress progress output');
}
