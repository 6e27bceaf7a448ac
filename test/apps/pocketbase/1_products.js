// PocketBase runs this migration at its first start.
migrate((app) => {
  app.save(
    new Collection({
      type: 'base',
      name: 'products',
      fields: [
        { type: 'text', name: 'name', required: true },
        { type: 'text', name: 'note' },
      ],
      indexes: ['CREATE UNIQUE INDEX products_name ON products (name)'],
    }),
  );
  // The dashboard opens the first collection.
  app.delete(app.findCollectionByNameOrId('users'));
  // Otherwise a login from a new client sends an email.
  const superusers = app.findCollectionByNameOrId('_superusers');
  superusers.authAlert.enabled = false;
  app.save(superusers);
});
