import { ClusterScreen } from '../../../../features/cluster/cluster-screen.tsx';

export default function ClusterPage() {
  return <ClusterScreen />;
}
