import { DockerClientsScreen } from '../../../../features/access/docker-clients-screen.tsx';

export default function DockerClientsPage() {
  return <DockerClientsScreen />;
}
