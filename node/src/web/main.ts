import { h, render } from 'preact';
import { App } from './app.ts';
import { arrive } from './connection/session.ts';

render(h(App, { arrival: arrive() }), document.body);
