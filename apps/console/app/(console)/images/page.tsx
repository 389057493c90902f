import { ImagesScreen } from '../../../features/images/images-screen.tsx';

export default function ImagesPage() {
  return <ImagesScreen />;
}
