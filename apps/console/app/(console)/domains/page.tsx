import { DomainsScreen } from '../../../features/domains/domains-screen.tsx';

export default function DomainsPage() {
  return <DomainsScreen />;
}
