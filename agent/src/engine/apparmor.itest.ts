import { afterAll, beforeAll, describe, expect, test } from 'vitest';

import type { IdMap } from '@skep/oci';

import { AppArmor } from './runtime/apparmor.ts';
import { EngineFixture } from './testing/engine-fixture.ts';

const sleeper = { image: 'busybox', network: { mode: 'none' }, cmd: ['sleep', '1000'] } as const;
const LABEL = 'cat /proc/self/attr/current';
const idMap: IdMap = {
  uids: [{ containerId: 0, hostId: 1_000_000, size: 65_536 }],
  gids: [{ containerId: 0, hostId: 1_000_000, size: 65_536 }],
};

/**
 * Checks that AppArmor alone blocks access: the tests disable capability limits and masks, then open files for writing
 * without writing to them. Debian's kernel enables AppArmor; the kernels of most test machines do not.
 */
const { isEnabled, fault } = new AppArmor();
describe.skipIf(!isEnabled || fault !== undefined)('with AppArmor', () => {
  let fixture: EngineFixture;

  beforeAll(async () => {
    fixture = await EngineFixture.create();
    await fixture.loadBusybox();
  });

  afterAll(async () => {
    expect(await fixture.destroy()).toEqual([]);
  });

  test('applies the default profile to a container and reports it in inspect', async () => {
    const id = await fixture.start(sleeper);
    expect(await fixture.inside(id, LABEL)).toBe('skep-default (enforce)\n');
    const exec = { cmd: ['sh', '-c', LABEL], privileged: true };
    expect((await fixture.engine.execs.run(id, exec)).output.toString()).toBe('unconfined\n');
    expect(await fixture.engine.containers.inspect(id)).toMatchObject({ appArmorProfile: 'skep-default' });
    expect(await fixture.engine.info()).toMatchObject({ appArmorIsEnabled: true });
    expect(await fixture.engine.containers.stop(id, { signal: 'KILL' })).toBe(true);
  });

  test("allows writes to the container's files and denies writes to the host's", async () => {
    const open = { options: ['seccomp=unconfined', 'systempaths=unconfined'], capAdd: ['ALL'] };
    const tryAll =
      'mount -o remount,rw /sys; mount -o remount,rw /proc/sys; mount -t tmpfs none /mnt && echo mounted; ' +
      'for f in /proc/self/comm /proc/self/oom_score_adj /proc/sys/kernel/shmmax /proc/sys/kernel/panic ' +
      '/proc/sys/kernel/sem /proc/sys/vm/swappiness /proc/sysrq-trigger /proc/irq/default_smp_affinity ' +
      '/sys/kernel/uevent_seqnum /sys/module/apparmor/parameters/mode /tmp/x; do (: >> $f) 2>/dev/null && echo $f; done';
    const confined = await fixture.start({ ...sleeper, security: open });
    const writable = ['/proc/self/comm', '/proc/self/oom_score_adj', '/proc/sys/kernel/shmmax', '/tmp/x'];
    expect((await fixture.inside(confined, `(${tryAll}) 2>/dev/null`)).trim().split('\n')).toEqual(writable);
    // Control: without the profile, the same operations succeed.
    const options = [...open.options, 'apparmor=unconfined'];
    const unconfined = await fixture.start({ ...sleeper, security: { ...open, options } });
    const allowed = await fixture.inside(unconfined, `(${tryAll}) 2>/dev/null`);
    expect(allowed).toContain(
      '/proc/sys/kernel/panic\n/proc/sys/kernel/sem\n/proc/sys/vm/swappiness\n/proc/sysrq-trigger\n',
    );
    expect(await fixture.inside(unconfined, LABEL)).toBe('unconfined\n');
  });

  test('works with no-new-privileges, runc and privileged mode, and rejects an unknown profile', async () => {
    const strict = await fixture.start({ ...sleeper, security: { options: ['no-new-privileges'] } });
    expect(await fixture.inside(strict, LABEL)).toBe('skep-default (enforce)\n');
    const byRunc = await fixture.start({ ...sleeper, runtime: 'runc' });
    expect(await fixture.inside(byRunc, LABEL)).toBe('skep-default (enforce)\n');
    const privileged = await fixture.start({ ...sleeper, security: { privileged: true } });
    expect(await fixture.inside(privileged, LABEL)).toBe('unconfined\n');
    const wrong = { ...sleeper, security: { options: ['apparmor=nosuch'] } };
    await expect(fixture.engine.containers.create(wrong)).rejects.toThrow('profile not found on this host');
  });

  test('confines containers with a user namespace', async () => {
    await fixture.close();
    await fixture.open({ idMap });
    for (const runtime of ['crun', 'runc']) {
      const id = await fixture.start({ ...sleeper, runtime });
      expect(await fixture.inside(id, LABEL), runtime).toBe('skep-default (enforce)\n');
    }
  });
});
