export const staticPath = /\.(?:css|m?js|map|png|jpe?g|gif|svg|ico|webp|avif|bmp|woff2?|[ot]tf|eot|mp[34]|webm)$/i;

/** Why such requests are left out. */
export const staticFiles = 'images, scripts, styles and fonts (--static includes them)';
