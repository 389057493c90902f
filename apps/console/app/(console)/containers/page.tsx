import { ContainersScreen } from '../../../features/containers/containers-screen.tsx';

export default function ContainersPage() {
  return <ContainersScreen />;
}
