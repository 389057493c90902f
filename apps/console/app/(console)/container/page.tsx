import { ContainerScreen } from '../../../features/containers/container-screen.tsx';

export default function ContainerPage() {
  return <ContainerScreen />;
}
