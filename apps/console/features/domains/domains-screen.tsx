'use client';

import { Upload } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { useCertificates } from '../../api/use-domains.ts';
import { routes } from '../../navigation/routes.ts';
import { lazyDialog } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CertificateList } from './certificate-list.tsx';
import { DomainList } from './domain-list.tsx';
import { ProxyPanels } from './proxy-panels.tsx';

const UploadDialog = lazyDialog(async () => (await import('./upload-dialog.tsx')).UploadDialog);

const TABS = ['domains', 'certificates', 'proxy'] as const;

export function DomainsScreen() {
  const t = useTranslations('domains');
  const search = useSearchParams();
  const tab = TABS.find((key) => key === search.get('tab')) ?? 'domains';
  const certificates = useCertificates(tab === 'certificates');
  const blocked = useBlocked('cluster.write');
  const [isUploading, setUploading] = useState(false);
  const tabs = TABS.map((key) => ({
    key,
    label: t(`tabs.${key}`),
    href: routes.domains({ tab: key === 'domains' ? '' : key }),
  }));
  return (
    <Page
      title={t('title')}
      tabs={<Tabs label={t('tabsLabel')} current={tab} tabs={tabs} />}
      actions={
        tab === 'certificates' ? (
          <Button
            tone="primary"
            icon={<Upload size={14} />}
            blocked={blocked}
            onClick={() => setUploading(true)}
          >
            {t('upload.title')}
          </Button>
        ) : null
      }
    >
      <div className="pt-3">
        {tab === 'domains' ? <DomainList /> : null}
        {tab === 'certificates' ? <CertificateList query={certificates} /> : null}
        {tab === 'proxy' ? <ProxyPanels /> : null}
      </div>
      {isUploading ? (
        <UploadDialog
          existing={certificates.data ?? []}
          onSaved={certificates.reload}
          onClose={() => setUploading(false)}
        />
      ) : null}
    </Page>
  );
}
