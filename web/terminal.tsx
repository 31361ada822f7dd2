import { render } from 'preact';
import { live, start } from './api/index.ts';

start();
render(<main>{live.services.value.size} services</main>, document.body);
