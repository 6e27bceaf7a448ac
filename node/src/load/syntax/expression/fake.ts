import type { Faker } from '@faker-js/faker';
import { requirePackage } from '../../../lib/process/require-package.ts';

/** The kinds of values that `fake` generates. E-mail addresses use reserved example domains, so nobody gets mail. */
export const fakeKinds: Readonly<Record<string, (faker: Faker) => string>> = {
  firstName: ({ person }) => person.firstName(),
  lastName: ({ person }) => person.lastName(),
  name: ({ person }) => `${person.firstName()} ${person.lastName()}`,
  // Names alone would repeat within a few thousand iterations, and sites refuse a second account with the same
  // username.
  username: ({ internet, string }) => internet.username() + string.alphanumeric({ length: 10, casing: 'lower' }),
  email: ({ internet, string }) =>
    internet
      .exampleEmail()
      .replace('@', `.${string.alphanumeric(12)}@`)
      .toLowerCase(),
  phone: ({ phone }) => phone.number({ style: 'international' }),
  street: ({ location }) => location.streetAddress(),
  city: ({ location }) => location.city(),
  zipCode: ({ location }) => location.zipCode(),
  country: ({ location }) => location.country(),
  company: ({ company }) => company.name(),
  word: ({ word }) => word.noun(),
  sentence: ({ lorem }) => lorem.sentence(),
};

/** Loads the library with its English data, which takes a tenth of a second. */
export function createFaker(random: () => number): Faker {
  const { faker } = requirePackage('@faker-js/faker/locale/en') as { readonly faker: Faker };
  // The package's index, which exports the class, would load all languages.
  const FakerClass = faker.constructor as typeof Faker;
  return new FakerClass({ locale: faker.rawDefinitions, randomizer: { next: random, seed: () => undefined } });
}
