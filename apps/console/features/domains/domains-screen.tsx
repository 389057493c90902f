'use client';

import { Download, Upload } from 'lucide-react';
import { useSearchParams } from 'next/navigation';
import { useState } from 'react';
import { useTranslations } from 'use-intl';

import { call } from '../../api/call.ts';
import { useCertificates } from '../../api/use-domains.ts';
import { useMutation } from '../../api/use-request.ts';
import { routes } from '../../navigation/routes.ts';
import { download } from '../../ui/browser/download.ts';
import { LazyBoundary, lazyDialog, lazyNamed } from '../../ui/browser/lazy.tsx';
import { Button } from '../../ui/controls/button.tsx';
import { Page, Tabs } from '../../ui/layout/page.tsx';
import { Banner } from '../../ui/layout/panel.tsx';
import { InlineProblem } from '../../ui/status/problem.tsx';
import { useBlocked } from '../session/blocked.ts';
import { CertificateList } from './certificate-list.tsx';
import { DomainList } from './domain-list.tsx';

const AcmePanels = lazyNamed(async () => (await import('./acme-panels.tsx')).AcmePanels);
const ProxyPanels = lazyNamed(async () => (await import('./proxy-panels.tsx')).ProxyPanels);
const UploadDialog = lazyDialog(async () => (await import('./upload-dialog.tsx')).UploadDialog);

const TABS = ['domains', 'certificates', 'acme', 'proxy'] as const;

export function DomainsScreen() {
  const t = useTranslations('domains');
  const c = useTranslations('common');
  const search = useSearchParams();
  const tab = TABS.find((key) => key === search.get('tab')) ?? 'domains';
  const certificates = useCertificates(tab === 'certificates');
  const blocked = useBlocked('cluster.write');
  const [isUploading, setUploading] = useState(false);
  const [warnings, setWarnings] = useState<readonly string[]>([]);
  const rootDownload = useMutation(async () => {
    const { certificatePem } = await call('getCertificateAuthority');
    download('skep-ca.crt', certificatePem, 'application/x-pem-file');
  });
  const tabs = TABS.map((key) => ({
    key,
    label: t(`tabs.${key}`),
    href: routes.domains({ tab: key === 'domains' ? '' : key }),
  }));
  const actions = (
    <>
      {certificates.data?.some(({ source }) => source === 'internal') === true ? (
        <Button
          icon={<Download size={14} />}
          busy={rootDownload.isBusy}
          onClick={() => void rootDownload.run()}
        >
          {t('downloadCa')}
        </Button>
      ) : null}
      <Button tone="primary" icon={<Upload size={14} />} blocked={blocked} onClick={() => setUploading(true)}>
        {t('upload.title')}
      </Button>
    </>
  );
  return (
    <Page
      title={t('title')}
      tabs={<Tabs label={t('tabsLabel')} current={tab} tabs={tabs} />}
      actions={tab === 'certificates' ? <div className="contents max-sm:hidden">{actions}</div> : null}
    >
      <div className="pt-3">
        {tab === 'domains' ? <DomainList /> : null}
        {tab === 'certificates' ? (
          <>
            {/* In the header of a phone, the actions would move the tabs down. */}
            <div className="flex flex-wrap gap-2 px-4 pb-3 *:grow sm:hidden">{actions}</div>
            <InlineProblem error={rootDownload.error} padding="px-4 pb-3 sm:px-6" />
            {warnings.length === 0 ? null : (
              <div className="px-4 pb-3 sm:px-6">
                <Banner
                  tone="warn"
                  role="status"
                  actions={<Button onClick={() => setWarnings([])}>{c('close')}</Button>}
                >
                  <p className="font-semibold">{t('upload.warnings')}</p>
                  {warnings.map((warning) => (
                    <p key={warning} lang="en">
                      {warning}
                    </p>
                  ))}
                </Banner>
              </div>
            )}
            <CertificateList query={certificates} />
          </>
        ) : null}
        <LazyBoundary>
          {tab === 'acme' ? <AcmePanels /> : null}
          {tab === 'proxy' ? <ProxyPanels /> : null}
        </LazyBoundary>
      </div>
      {isUploading ? (
        <UploadDialog
          existing={certificates.data ?? []}
          onSaved={(reported) => {
            setWarnings(reported);
            certificates.reload();
          }}
          onClose={() => setUploading(false)}
        />
      ) : null}
    </Page>
  );
}
