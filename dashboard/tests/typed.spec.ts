// What people type and paste: lists of people, and questions.

import { expect, test } from "@playwright/test";
import { readQuestion, splitWords } from "../src/screens/find/question";
import { readPeople } from "../src/screens/people/pastedPeople";

const PEOPLE = [
  { name: "Jo Doe", email: "jo@example.org" },
  { name: "Zoë Roe", email: "zoe@example.org" },
];

test("a list of people is the same in all the forms that it is pasted in", () => {
  const forms = [
    "Jo Doe, jo@example.org\nZoë Roe, zoe@example.org",
    "Jo Doe jo@example.org\n\nZoe\u0308\u00A0Roe   zoe@example.org\n",
    "jo@example.org\tJo\tDoe\r\nzoe@example.org\tZoë\tRoe\r\n\t\t\r\n",
    'Jo Doe <jo@example.org>; "Zoë Roe" <zoe@example.org>;',
    "Jo Doe <mailto:jo@example.org>,\nZoë Roe <zoe@example.org>",
    '\uFEFFsep=;\r\n"E-Mail";"Team";"Vorname";"Nachname"\r\njo@example.org;A;Jo;Doe\r\nzoe@example.org;B;Zoë;Roe\r\n;;;',
    'Full name,Email address\r"Jo Doe",jo@example.org\rZoë Roe ,zoe@example.org,',
  ];
  for (const form of forms) expect(readPeople(form), form).toEqual(PEOPLE);
  const addresses = PEOPLE.map(({ email }) => ({ email }));
  for (const separator of [", ", ";", " ", "\n"])
    expect(readPeople(`jo@example.org${separator}zoe@example.org`)).toEqual(addresses);
  expect(readPeople("jo@example.org, Zoë Roe <zoe@example.org>")).toEqual([addresses[0], PEOPLE[1]]);
});

test("a line that can't be read names its fault", () => {
  const faults = (text: string) => readPeople(text).map((person) => person.fault);
  expect(faults("Jo,Doe,Sales,jo@example.org\nAl Roe, Kim Poe")).toEqual(["columns", "columns"]);
  expect(faults("name,email\nDoe, Jo,jo@example.org\nAl,al at example.org")).toEqual(["columns", "address"]);
  expect(faults("jo@example.org\nJo <JO@example.org>")).toEqual([undefined, "twice"]);
});

test("a question is split into person, action and object", () => {
  const permissions = [
    { key: "game.server.restart", description: "Restart a server" },
    { key: "game.world.backup", description: "Back up a world" },
  ];
  const parts = (text: string) => {
    const question = readQuestion(text);
    return question && { who: question.who, ...splitWords(question.words, permissions) };
  };
  expect(parts("can bob restart survival")).toEqual({ who: "bob", action: ["restart"], object: ["survival"] });
  expect(parts("May I back up the Lobby 2?")).toEqual({ action: ["back", "up"], object: ["lobby", "2"] });
  expect(parts("can bob restart server")).toMatchObject({ object: ["server"] });
  expect([parts("can bob"), parts("canada lobby two")]).toEqual([undefined, undefined]);
});
