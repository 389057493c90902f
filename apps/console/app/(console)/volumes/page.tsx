import { VolumesScreen } from '../../../features/volumes/volumes-screen.tsx';

export default function VolumesPage() {
  return <VolumesScreen />;
}
