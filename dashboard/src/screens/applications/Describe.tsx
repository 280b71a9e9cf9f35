// The first step of a new application: its name and its kinds of things, beside the catalog that they give.

import { useMutation } from "@tanstack/react-query";
import { read } from "../../api/client";
import { useRead } from "../../api/queries";
import { post } from "../../api/requests";
import type { Schema } from "../../api/types";
import { attempt } from "../../changes/Change";
import { download } from "../../components/files";
import { CheckField, Field, Fields, type useForm, type Values } from "../../components/form";
import { useSettled } from "../../components/hooks";
import { Heading, Section } from "../../components/layout";
import { t } from "../../i18n/texts";
import { Link } from "../../shell/address";
import { CATALOG_FILE_FIELD } from "./catalogFile";

type Description = Schema<"ApplicationDescription">;
type Draft = Schema<"ApplicationDraft">;
type Form = ReturnType<typeof useForm<"name">>;

const USUAL_ACTIONS = "edit";
/** The form has a row for each of its fields `actions0`, `actions1` and so on. */
export const FIRST_KIND = { actions0: USUAL_ACTIONS };

const rowsOf = ({ typed }: Form) =>
  Object.keys(typed)
    .filter((name) => name.startsWith("actions"))
    .map((_, row) => row);
const commaSeparated = (text = "") => text.split(",").filter((item) => item.trim());

function descriptionOf(values: Values, rows: number[]): Description | undefined {
  const types = rows.flatMap((row) =>
    commaSeparated(values[`kind${row}`]).map((name) => ({ name, actions: commaSeparated(values[`actions${row}`]) })),
  );
  return values.name && types.length > 0 ? { name: values.name, types } : undefined;
}

function Kinds({ form }: { form: Form }) {
  const rows = rowsOf(form);
  return (
    <>
      <Field
        name="name"
        label={t("Name of the application")}
        hint={t("Such as Docs. It can't be changed later.")}
        autoFocus
      />
      {rows.map((row) => (
        <div className="pair" key={row}>
          <Field
            name={`kind${row}`}
            label={t("Kind of thing")}
            isNeeded={row === 0}
            hint={row === 0 && t("In the singular, such as doc, order or server.")}
          />
          <Field
            name={`actions${row}`}
            label={t("Further actions")}
            hint={row === 0 && t("Separated by commas, such as: edit, comment.")}
          />
        </div>
      ))}
      <p>
        <button type="button" className="btn" onClick={() => form.set(`actions${rows.length}`, USUAL_ACTIONS)}>
          {t("Add a kind")}
        </button>
      </p>
      <p>{t("Every kind has the actions read, create and manage. To manage is to rename or delete.")}</p>
      <p>
        {t("Folders are built in. You need no kind for something that only holds other things, such as a project.")}
      </p>
    </>
  );
}

function CatalogFile({ draft }: { draft: Draft }) {
  const file = `${draft.name}.yaml`;
  const count = draft.catalog.permissions?.length ?? 0;
  return (
    <Section title={t("That makes {count} permission|That makes {count} permissions", { count })}>
      <pre className="source" tabIndex={0}>
        {draft.catalog_file}
      </pre>
      <p className="actions">
        <button className="btn" onClick={() => download(file, draft.catalog_file)}>
          {t("Download {file}", { file })}
        </button>
      </p>
      <p className="hint">{t("You can change this catalog later on the application's page, and download it there.")}</p>
    </Section>
  );
}

export function Describe({ form, onNext }: { form: Form; onNext: (draft: Draft) => void }) {
  const { has_file, file } = form.values;
  const content = useRead(!!has_file && !!file && post("/catalog-document", { body: { file } }));
  const { result: description, error } = attempt((): Description | undefined => {
    if (!has_file) return descriptionOf(form.values, rowsOf(form));
    return content.data && { name: "", catalog: content.data };
  });
  const typed = description && JSON.stringify(description);
  const settled = useSettled(typed, 300);
  const shown = useRead(!!settled && post("/application-draft", { body: JSON.parse(settled) as Description }), {
    keepPrevious: true,
  });
  const next = useMutation({
    mutationFn: (body: Description) => read(post("/application-draft", { body })),
    onSuccess: onNext,
  });
  const refusal = JSON.stringify(next.variables) === typed ? next.error : undefined;
  return (
    <>
      <Heading title={t("What does your application protect?")} />
      <p className="intro">{t("One kind of thing is enough to begin. Nothing is created until you confirm it.")}</p>
      <div className="cols cols--guide">
        <form
          onSubmit={(event) => {
            event.preventDefault();
            if (description) next.mutate(description);
          }}
        >
          <Fields
            form={{ ...form, required: ["name", "file"] }}
            error={error ?? content.error ?? refusal ?? shown.error}
          >
            {has_file ? CATALOG_FILE_FIELD : <Kinds form={form} />}
            <CheckField name="has_file" label={t("I have a catalog file already")} />
          </Fields>
          <p className="actions">
            <button className="btn btn--main" disabled={!!has_file && !description} aria-busy={next.isPending}>
              {t("Next: roles")}
            </button>
            <Link className="btn" to="/applications">
              {t("Cancel")}
            </Link>
          </p>
        </form>
        <div aria-busy={typed !== settled || shown.isFetching}>{shown.data && <CatalogFile draft={shown.data} />}</div>
      </div>
    </>
  );
}
