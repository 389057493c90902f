import { schedulePoisson } from '../core/poisson.ts';
import type { ManagerProcess } from './manager-process.ts';
import { changeRole } from './roles.ts';
import type { SimHost } from './sim-host.ts';
import type { WorldContext } from './world-context.ts';

/** Schedules the faults of the safety phase. */
export function startNemesis(world: WorldContext): void {
  const { scenario, random, queue } = world;
  const schedule = { queue, random, isOn: () => world.isSafetyPhase };
  const managers = (): readonly SimHost[] => world.hosts.filter(({ manager }) => manager.isEnabled);
  schedulePoisson(schedule, scenario.managerCrashPerMinute, () => {
    crashManager(world, random.pick(managers()), true);
  });
  schedulePoisson(schedule, scenario.agentCrashPerMinute, () => {
    crashAgent(world, random.pick(world.hosts), false);
  });
  schedulePoisson(schedule, scenario.powerLossPerMinute, () => {
    const host = random.pick(world.hosts);
    crashManager(world, host, false);
    crashAgent(world, host, true);
  });
  schedulePoisson({ ...schedule, random: random.fork('absence') }, scenario.absencePerMinute, () => {
    const host = random.pick(world.hosts);
    const downtimeMs = 20_000 + random.nextInt(60_000);
    crashManager(world, host, false, downtimeMs);
    crashAgent(world, host, true, downtimeMs);
  });
  schedulePoisson(schedule, scenario.partitionPerMinute, () => {
    partition(world);
  });
  schedulePoisson(schedule, scenario.pausePerMinute, () => {
    pause(world, random.pick(world.hosts));
  });
  schedulePoisson(schedule, scenario.transferPerMinute, () => {
    const { member } = random.pick(managers()).manager;
    if (member?.node !== undefined) {
      member.transferLeadership(random.pick(managers()).manager.member?.raftId ?? 0);
    }
  });
  schedulePoisson(schedule, scenario.clockJumpPerMinute, () => {
    random.pick(world.hosts).clock.jump(random);
  });
  schedulePoisson(schedule, scenario.roleChangesPerMinute, () => {
    world.guard(changeRole(world));
  });
  schedulePoisson(schedule, scenario.oomPerMinute, () => {
    random.pick(world.hosts).agent.engine.oomKill();
  });
}

/** Restarts the agent and the manager of a host. Its containers keep running. */
export function restartProcesses(world: WorldContext, host: SimHost): void {
  crashManager(world, host, true);
  crashAgent(world, host, false);
}

function crashManager(
  world: WorldContext,
  { number, manager }: SimHost,
  isHostAlive: boolean,
  downtimeMs = 50,
): void {
  if (!manager.process.isUp) {
    return;
  }
  const { random } = world;
  world.crashCount += 1;
  world.trace.record(world.queue.nowMs, 'manager crash', number);
  world.connections.died(manager.process, isHostAlive);
  manager.crash();
  if (random.chance(world.scenario.flipShare)) {
    manager.member?.disk.flipBit(random);
  }
  startManagerLater(world, manager, downtimeMs);
}

/** Restarts a manager after a delay. A corrupt log fails the start, and is restored for the next attempt. */
function startManagerLater(world: WorldContext, manager: ManagerProcess, downtimeMs = 50): void {
  world.queue.after(downtimeMs + world.random.nextInt(8_000), () => {
    if (manager.isEnabled && !manager.process.isUp && !manager.start()) {
      world.corruptLogCount += 1;
      manager.member?.disk.unflip();
      startManagerLater(world, manager);
    }
  });
}

function crashAgent(
  world: WorldContext,
  { number, agent }: SimHost,
  isPowerLoss: boolean,
  downtimeMs = 100,
): void {
  if (!agent.process.isUp) {
    return;
  }
  world.crashCount += 1;
  world.trace.record(world.queue.nowMs, isPowerLoss ? 'power loss' : 'agent crash', number);
  world.connections.died(agent.process, !isPowerLoss);
  if (isPowerLoss) {
    agent.powerLoss();
  } else {
    agent.crash();
  }
  world.queue.after(downtimeMs + world.random.nextInt(10_000), () => {
    if (!agent.process.isUp) {
      agent.start();
    }
  });
}

function partition(world: WorldContext): void {
  const { random, network } = world;
  const numbers = random.shuffle(world.hosts.map(({ number }) => number));
  const size = 1 + random.nextInt(Math.max(1, numbers.length - 1));
  network.partition({
    side: numbers.slice(0, size),
    others: numbers.slice(size),
    isOneWay: random.chance(0.3),
  });
  world.queue.after(1_000 + random.nextInt(12_000), () => {
    network.heal();
  });
}

function pause(world: WorldContext, { agent, manager }: SimHost): void {
  const isManager = manager.isEnabled && world.random.chance(0.5);
  const durationMs = 500 + world.random.nextInt(6_000);
  if (isManager) {
    manager.pause();
    world.queue.after(durationMs, () => {
      manager.resume();
    });
  } else {
    agent.process.pause();
    world.queue.after(durationMs, () => {
      agent.process.resume();
    });
  }
}
