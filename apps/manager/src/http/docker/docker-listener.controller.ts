import { Controller, Inject } from '@nestjs/common';
import type { DockerListenerView, RequestOf, ResponseOf } from '@skep/contract';
import type { ControlPlane } from '@skep/controlplane';
import { fieldChanges, summarize } from '@skep/controlplane/audit';
import { createDockerCa } from '@skep/controlplane/certificates';
import { probeTls } from '@skep/io/tls-probe';
import { defined, hostOf, type Clock } from '@skep/kernel';
import { DOCKER_TLS_PORT } from '@skep/model';
import { certificateConfigOf } from '@skep/orchestrator';
import {
  activeDockerListener,
  rotateDockerCa,
  updateDockerListener,
} from '@skep/orchestrator/admin/access/docker-listener';
import { requireCluster } from '@skep/orchestrator/core/commands/resolve';
import type { ReadTx } from '@skep/store';

import { Writer } from '../../audit/writer.ts';
import { nodeName } from '../../core/lookup.ts';
import { CLOCK, CONTROL_PLANE } from '../../core/tokens.ts';
import { BackgroundProbe } from '../../health/background-probe.ts';
import { FindingsService } from '../../health/findings.service.ts';
import { From, Handles, Input } from '../../request/endpoint.decorator.ts';
import type { Caller } from '../../request/request-context.ts';

function settingsOf(tx: ReadTx): Pick<DockerListenerView, 'isEnabled' | 'port' | 'hosts'> {
  const { port = DOCKER_TLS_PORT, hosts = [] } = tx.cluster()?.dockerListener ?? {};
  return { isEnabled: activeDockerListener(tx) !== undefined, port, hosts };
}

/** A listener binds to the same address as its manager's REST API. */
function managerHosts(tx: ReadTx): { readonly node: string; readonly host: string }[] {
  return tx.list('node').flatMap((node) => {
    const { manager } = node;
    return manager === undefined
      ? []
      : [{ node: nodeName(node), host: hostOf(URL.parse(manager.apiUrl ?? '')?.host ?? manager.addr) }];
  });
}

@Controller()
export class DockerListenerController {
  constructor(
    @Inject(CONTROL_PLANE) private readonly controlPlane: ControlPlane,
    @Inject(Writer) private readonly writer: Writer,
    @Inject(CLOCK) private readonly clock: Clock,
    @Inject(FindingsService) findings: FindingsService,
  ) {
    const probe = new BackgroundProbe(clock, () => this.get());
    findings.addSource(() => {
      const listener = controlPlane.status().isLeader ? controlPlane.view(activeDockerListener) : undefined;
      return { dockerEndpoints: probe.read(listener)?.endpoints };
    });
  }

  @Handles('getDockerListener')
  async get(): Promise<DockerListenerView> {
    const settings = this.controlPlane.view((tx) => ({ rev: tx.logIndex, ...settingsOf(tx) }));
    const caPem = this.controlPlane.view(activeDockerListener)?.ca.certificatePem;
    if (caPem === undefined) {
      return { ...settings, endpoints: [] };
    }
    const endpoints = await Promise.all(
      this.controlPlane
        .view(managerHosts)
        .toSorted((a, b) => a.node.localeCompare(b.node))
        .map(async ({ node, host }) =>
          defined<DockerListenerView['endpoints'][number]>({
            node,
            host,
            error: await probeTls(host, settings.port, caPem),
          }),
        ),
    );
    return { ...settings, caPem, endpoints };
  }

  @Handles('patchDockerListener')
  async patch(
    @Input() { body }: RequestOf<'patchDockerListener'>,
    @From() caller: Caller,
  ): Promise<ResponseOf<'patchDockerListener'>> {
    const before = this.controlPlane.view(settingsOf);
    const detail = summarize(fieldChanges(before, { ...before, ...body }));
    const ca = this.controlPlane.view(certificateConfigOf).dockerCa ?? (await this.#newCa());
    const { rev } = await this.writer.write(
      caller,
      { action: 'dockerListener.update', target: { kind: 'cluster' }, detail },
      (tx) => updateDockerListener(tx, defined(body), ca),
    );
    return { rev };
  }

  @Handles('rotateDockerCa')
  async rotate(@From() caller: Caller): Promise<ResponseOf<'rotateDockerCa'>> {
    const ca = await this.#newCa();
    const { rev } = await this.writer.write(
      caller,
      { action: 'dockerCa.rotate', target: { kind: 'cluster' } },
      (tx) => rotateDockerCa(tx, ca),
    );
    return { rev };
  }

  #newCa(): ReturnType<typeof createDockerCa> {
    return createDockerCa(this.controlPlane.view(requireCluster).id, this.clock.nowMs());
  }
}
