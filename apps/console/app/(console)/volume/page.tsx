import { VolumeScreen } from '../../../features/volumes/volume-screen.tsx';

export default function VolumePage() {
  return <VolumeScreen />;
}
