// What JSX compiles to. The bundler imports these into every file that needs them.

export { createElement, Fragment } from 'preact'
