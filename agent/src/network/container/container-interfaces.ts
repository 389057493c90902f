import { closeSync, openSync } from 'node:fs';

import { ERRNO } from '@skep/io/libc/errno';
import { SwarmError, errorMessage, isSwarmError } from '@skep/kernel';

import type { VethLink } from '../kernel/kernel-object.ts';
import { deviceIndexOf } from '../kernel/libc.ts';
import { setSysctls } from '../kernel/namespace-setup.ts';
import { NetlinkSocket } from '../kernel/netlink-socket.ts';
import { addMacvlan, removeLink, renameLink } from '../kernel/netlink.ts';
import type { NetlinkRequest } from '../kernel/netlink.ts';
import type { NetnsDirectory } from '../kernel/netns.ts';
import { ensureParent } from '../macvlan/parent-links.ts';
import { containerRequests, plannedVethName, hostRequests, interfaceSysctls } from './interface-setup.ts';
import type { InterfacePlan } from './interface-setup.ts';

/** Creates and deletes container interfaces over netlink, without a child process. */
export class ContainerInterfaces {
  readonly #netns: NetnsDirectory;
  readonly #host = new NetlinkSocket('routes');

  constructor(netns: NetnsDirectory) {
    this.#netns = netns;
  }

  /**
   * Creates interfaces in the namespace `containerId` and returns their host ends.
   * @throws SwarmError `unavailable` with the kernel's error. Interfaces already created are deleted with the
   * namespace.
   */
  async create(containerId: string, name: string, plans: readonly InterfacePlan[]): Promise<VethLink[]> {
    const namespaceFd = openSync(this.#netns.pathOf(containerId), 'r');
    const inside = this.#netns.enter(containerId, () => new NetlinkSocket('routes'));
    try {
      const links: VethLink[] = [];
      for (const plan of plans) {
        if (plan.macvlan === undefined) {
          const bridgeIndex = plan.bridgeName === undefined ? undefined : deviceIndexOf(plan.bridgeName);
          await this.#createVethPair(plan, hostRequests(plan, namespaceFd, bridgeIndex));
          links.push(hostEndLink(plan, bridgeIndex !== undefined));
        } else {
          // Older kernels look for the name in the host's namespace, where eth0 may exist.
          const link = {
            ...plan.macvlan,
            name: plannedVethName(plan),
            macAddress: plan.attachment.macAddress,
          };
          const parentIndex = await ensureParent(plan.naming, link.parent);
          await this.#host.request([addMacvlan({ ...link, parentIndex, namespaceFd })]);
          const created = this.#netns.enter(containerId, () => deviceIndexOf(link.name));
          await inside.request([renameLink(created ?? 0, plan.attachment.interfaceName)]);
        }
        const { interfaceName } = plan.attachment;
        const index = this.#netns.enter(containerId, () => {
          setSysctls(interfaceSysctls(plan));
          return deviceIndexOf(interfaceName);
        });
        await inside.request(containerRequests(plan, index ?? 0));
      }
      return links;
    } catch (error) {
      throw new SwarmError(
        'unavailable',
        `failed to set up networking for container ${name}: ${errorMessage(error)}`,
        { cause: error },
      );
    } finally {
      inside.close();
      closeSync(namespaceFd);
    }
  }

  /** Deletes interfaces of a container. Interfaces that do not exist are skipped. */
  async remove(containerId: string, names: readonly string[]): Promise<void> {
    const inside = this.#netns.enter(containerId, () => new NetlinkSocket('routes'));
    try {
      for (const name of names) {
        await removeIfPresent(inside, name);
      }
    } finally {
      inside.close();
    }
  }

  close(): void {
    this.#host.close();
  }

  /**
   * After a quick restart the container's previous veth pair may still exist, because the kernel destroys the old
   * namespace asynchronously.
   */
  async #createVethPair(plan: InterfacePlan, requests: readonly NetlinkRequest[]): Promise<void> {
    try {
      await this.#host.request(requests);
    } catch (error) {
      if (!hasErrno(error, ERRNO.EEXIST)) {
        throw error;
      }
      await removeIfPresent(this.#host, plannedVethName(plan));
      await this.#host.request(requests);
    }
  }
}

async function removeIfPresent(socket: NetlinkSocket, name: string): Promise<void> {
  await socket.request([removeLink(name)]).catch((error: unknown) => {
    if (!hasErrno(error, ERRNO.ENODEV)) {
      throw error;
    }
  });
}

/** Whether the kernel rejected a request with this errno. */
function hasErrno(error: unknown, errno: number | undefined): boolean {
  return isSwarmError(error, 'unavailable') && error.details['errno'] === errno;
}

function hostEndLink(plan: InterfacePlan, isPort: boolean): VethLink {
  const name = plannedVethName(plan);
  const port = isPort && plan.bridgeName !== undefined ? { master: plan.bridgeName, isHairpin: true } : {};
  return {
    kind: 'link',
    type: 'veth',
    name,
    group: plan.group,
    isUp: true,
    ...port,
    ...(isPort && plan.isIsolated === true ? { isIsolated: true } : {}),
  };
}
