using KvStore.Search.Model;

namespace KvStore.Search.Language;

/// <content>
/// Clauses that name fields. An unknown field, or one of the wrong type, matches nothing in dialect 1, and is an error
/// in later ones.
/// </content>
internal sealed partial class QueryParser
{
    private static readonly string[] Comparisons = ["==", "!=", ">=", "<=", ">", "<"];

    // Only for a written "". An empty parameter is often an empty field of a form, and just matches nothing.
    private static Field[] IndexingEmpty(Field[] fields) => fields.Any(field => field.IndexesEmpty)
        ? fields
        : throw new SearchException("Use `INDEXEMPTY` in field creation to search for an empty string");

    // field clause = "@" name {"|" name} (":" (tags | brackets | expression) | comparison value)
    private Query? FieldClause()
    {
        var scope = FieldList();
        if (!_scanner.Take(":"))
            return Comparison(scope);
        return _scanner.Peek() switch
        {
            '{' => Tags(scope),
            '[' => Brackets(scope),
            _ => Expression(Rank.Clause, scope),
        };
    }

    private Field[] FieldList()
    {
        _scanner.Expect("@");
        var fields = new List<Field>(1);
        do
        {
            var start = _scanner.Position;
            var name = Count(_scanner.FieldName());
            if (_schema.Find(name) is { } field)
                fields.Add(field);
            else if (!IsDialect1)
                throw new SearchException($"Unknown field at offset {start - 1} near {Literal.Excerpt(name)}");
        }
        while (_scanner.Take("|"));
        return fields.Count < 2 ? [.. fields] : [.. fields.DistinctBy(field => field.Ordinal)];
    }

    private Field? OneField(Field[] scope, FieldType type) =>
        scope is [var field] && field.Type == type ? field
        : IsDialect1 && scope.Length < 2 ? null
        : throw _scanner.Error($"expected one {Keywords.Of(type)} field");

    private Field[] TextFields(Field[]? scope)
    {
        if (_lastText.Fields is { } known && _lastText.Scope == scope)
            return known;
        if (!IsDialect1 && scope?.Any(field => field.Type != FieldType.Text) == true)
            throw _scanner.Error("expected a TEXT field");
        Field[] fields =
        [
            .. (scope ?? _schema.Fields)
                .Where(field => field.Type == FieldType.Text && _options.InFields?.Contains(field.Name) != false),
        ];
        _lastText = (scope, fields);
        return fields;
    }

    // tags = "{" pattern {"|" pattern} "}"
    private Query Tags(Field[] scope)
    {
        var field = OneField(scope, FieldType.Tag);
        var tags = new List<Query>(1);
        _scanner.Expect("{");
        do
        {
            var pattern = Count(_scanner.Pattern(isTag: true, out var quotation, out var verbatim));
            if (field is null)
                continue;
            tags.Add(new Query.Tag(quotation == "" ? IndexingEmpty(scope)[0] : field, pattern));
            // Some applications escape their parameters, and others pass a tag with backslashes as it is.
            if (verbatim != pattern.Text)
                tags.Add(new Query.Tag(field, pattern with { Text = verbatim }));
        }
        while (_scanner.Take("|"));
        _scanner.Expect("}");
        return Combine(tags, isUnion: true) ?? Nothing;
    }

    // brackets = "[" (bound [bound] | longitude latitude radius unit | "VECTOR_RANGE" radius parameter) "]"
    private Query Brackets(Field[] scope)
    {
        _scanner.Expect("[");
        if (_scanner.Take("VECTOR_RANGE"))
            return VectorRange(scope);
        var values = new List<string>(4);
        do
        {
            values.Add(_scanner.Take("(") ? "(" + _scanner.Value() : _scanner.Value());
            _scanner.Take(",");
        }
        while (values.Count < 4 && !_scanner.IsAt(']'));
        _scanner.Expect("]");
        if (values.Count <= 2)
            return Range(scope, values[0], values[^1]);
        var (center, radius) = Literal.Circle(new([.. values]));
        return OneField(scope, FieldType.Geo) is { } field ? new Query.Circle(field, center, radius) : Nothing;
    }

    private Query Comparison(Field[] scope)
    {
        var symbol = Array.Find(Comparisons, _scanner.Take) ?? throw _scanner.Error("expected ':'");
        _scanner.RequireDialect2("a comparison");
        var value = _scanner.Value();
        return symbol switch
        {
            "==" => Range(scope, value, value),
            "!=" => new Query.Not(Range(scope, value, value)),
            ">=" => Range(scope, value, "inf"),
            "<=" => Range(scope, "-inf", value),
            ">" => Range(scope, "(" + value, "inf"),
            _ => Range(scope, "-inf", "(" + value),
        };
    }

    private Query Range(Field[] scope, string lower, string upper)
    {
        var (min, max) = Literal.Range(lower, upper) ?? throw _scanner.Error("the bounds of a range must be numbers");
        return OneField(scope, FieldType.Numeric) is { } field ? new Query.Range(field, min, max) : Nothing;
    }

    private Query.Missing Missing()
    {
        _scanner.RequireDialect2("ismissing");
        if (FieldList() is not [{ IndexesMissing: true } field])
            throw _scanner.Error("'ismissing' requires defining the field with 'INDEXMISSING'");
        _scanner.Expect(")");
        return new(field);
    }
}
