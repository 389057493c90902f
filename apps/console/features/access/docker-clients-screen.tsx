'use client';

import { useTranslations } from 'use-intl';

import type { DockerCertificateView } from '@skep/contract';

import { call } from '../../api/call.ts';
import { useQuery } from '../../api/use-request.ts';
import { SectionPage } from '../../navigation/section-page.tsx';
import { RemoveButton } from '../../ui/controls/button.tsx';
import { useConfirmation } from '../../ui/dialogs/use-confirmation.tsx';
import { Empty, QueryFrame } from '../../ui/layout/states.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CredentialTable } from './credential-table.tsx';
import { DockerListenerPanel } from './docker-listener-panel.tsx';

/** Shows how Docker clients connect, and lists their certificates. */
export function DockerClientsScreen() {
  const t = useTranslations('dockerClients');
  const query = useQuery('dockerCertificates', (signal) => call('listDockerCertificates', { signal }));
  const blocked = useBlocked('token.own');
  const certificates = query.data?.items ?? [];
  const revocation = useConfirmation(({ id, name }: DockerCertificateView) => ({
    title: t('revokeOf', { name }),
    text: t('revokeText'),
    confirm: t('revoke'),
    command: `swarm docker cert rm ${id}`,
    act: async () => {
      await call('removeDockerCertificate', { params: { certificate: id } });
      query.reload();
    },
  }));
  const revokeButton = (certificate: DockerCertificateView) => (
    <RemoveButton
      label={t('revokeOf', { name: certificate.name })}
      blocked={blocked}
      onClick={() => revocation.open(certificate)}
    />
  );
  return (
    <SectionPage page="dockerClients">
      <div>
        <div className="p-4 md:px-6">
          <DockerListenerPanel />
        </div>
        <QueryFrame
          query={query}
          errorTitle={t('failed')}
          rows={3}
          isEmpty={certificates.length === 0}
          empty={<Empty title={t('empty')}>{t('emptyText')}</Empty>}
        >
          <CredentialTable
            label={t('certificates')}
            nameHeader={t('certificate')}
            rows={certificates}
            actions={revokeButton}
          />
        </QueryFrame>
      </div>
      {revocation.dialog}
    </SectionPage>
  );
}
