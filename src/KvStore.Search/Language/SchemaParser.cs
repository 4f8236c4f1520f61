using KvStore.Search.Model;
using KvStore.Search.Text;

namespace KvStore.Search.Language;

/// <summary>Parses FT.CREATE and FT.ALTER. JSON paths and the filter are checked where they are compiled.</summary>
internal static class SchemaParser
{
    /// <summary>Every document has a place for each field.</summary>
    public const int MaxFields = 1024;

    /// <summary>Bounds the candidate list of a query.</summary>
    public const int MaxEfRuntime = 1_000_000;

    // Every changed key is compared with each prefix.
    private const int MaxPrefixes = 1024;
    private const int MaxStopWords = 1024;

    // These bound the time and memory for inserting one vector, which cannot be interrupted.
    private const int MaxDimensions = 32_768;
    private const int MaxM = 512;
    private const int MaxEfConstruction = 4096;

    // FT.CREATE name {option} SCHEMA field {field}
    public static IndexSchema Create(string[] args)
    {
        var reader = new ArgumentReader(args, 1);
        var schema = new IndexSchema(reader.Next("FT.CREATE"), []);
        while (!reader.Take("SCHEMA"))
            schema = reader.IsAtEnd ? throw new SearchException("No schema found") : WithOption(schema, reader);
        return WithFields(schema, reader);
    }

    // FT.ALTER name SCHEMA ADD field {field}
    public static IndexSchema Alter(IndexSchema schema, string[] args)
    {
        var reader = new ArgumentReader(args, 2);
        return reader.Take("SCHEMA") && reader.Take("ADD")
            ? WithFields(schema, reader)
            : throw reader.Unexpected("SKIPINITIALSCAN");
    }

    private static IndexSchema WithOption(IndexSchema schema, ArgumentReader reader)
    {
        if (reader.Take("ON"))
        {
            return reader.Take("JSON") ? schema with { IsJson = true }
                : reader.Take("HASH") ? schema with { IsJson = false }
                : throw Literal.Bad("ON", "expected HASH or JSON");
        }
        if (reader.Take("PREFIX"))
            return schema with { Prefixes = reader.List("PREFIX", MaxPrefixes) is [_, ..] prefixes ? prefixes : [""] };
        if (reader.Take("FILTER"))
            return schema with { Filter = reader.Next("FILTER") };
        if (reader.Take("SCORE"))
            return schema with { Score = reader.Number("SCORE", 0, 1) };
        if (reader.Take("SCORE_FIELD"))
            return schema with { ScoreField = reader.Next("SCORE_FIELD") };
        if (reader.Take("STOPWORDS"))
            return schema with { StopWords = [.. reader.List("STOPWORDS", MaxStopWords).Select(Words.Fold)] };
        if (reader.Take("LANGUAGE_FIELD"))
            return schema with { LanguageField = reader.Next("LANGUAGE_FIELD") };
        if (reader.Take("LANGUAGE"))
        {
            var language = reader.Next("LANGUAGE").ToLowerInvariant();
            return Words.HasLanguage(language)
                ? schema with { Language = language }
                : throw SearchException.Unsupported($"LANGUAGE {Literal.Excerpt(language)}");
        }

        if (Keywords.Find<IndexHints>(reader.Peek()) is not (null or IndexHints.None))
            return schema with { Hints = schema.Hints | Keywords.Read<IndexHints>(reader, "FT.CREATE") };
        throw reader.Unexpected("SKIPINITIALSCAN", "TEMPORARY", "PAYLOAD_FIELD", "INDEXALL", "ASYNC");
    }

    // field = path [AS name] type {option}
    private static IndexSchema WithFields(IndexSchema schema, ArgumentReader reader)
    {
        var fields = schema.Fields.ToList();
        do
        {
            if (fields.Count == MaxFields)
                throw new SearchException($"Schema is limited to {MaxFields} fields");
            var path = reader.Next("SCHEMA");
            var name = reader.Take("AS") ? reader.Next("AS") : path;
            if (fields.Exists(other => other.Name == name))
                throw new SearchException($"Duplicate field in schema - {Literal.Excerpt(name)}");
            var type = Keywords.Read<FieldType>(reader, $"field `{Literal.Excerpt(name)}` of type");
            var field = new Field(fields.Count, path, name, type)
            {
                Separator = type == FieldType.Tag && !schema.IsJson ? ',' : null,
                Vector = type == FieldType.Vector ? Vector(reader) : null,
            };
            while ((WithFlag(field, reader) ?? WithSetting(field, reader)) is { } changed)
                field = changed;
            var keepsCase = field.IsSortable && (field.IsCaseSensitive || type == FieldType.Numeric);
            fields.Add(field with { IsUnnormalized = field.IsUnnormalized || keepsCase });
        }
        while (!reader.IsAtEnd);
        return schema with { Fields = fields };
    }

    private static Field? WithFlag(Field field, ArgumentReader reader) => field.Type switch
    {
        _ when reader.Take("INDEXMISSING") => field with { IndexesMissing = true },
        FieldType.Vector => null,
        _ when reader.Take("SORTABLE") => field with { IsSortable = true },
        _ when reader.Take("UNF") => field with { IsUnnormalized = true },
        _ when reader.Take("NOINDEX") => field with { IsIndexed = false },
        FieldType.Text when reader.Take("NOSTEM") => field with { IsStemmed = false },
        FieldType.Tag when reader.Take("CASESENSITIVE") => field with { IsCaseSensitive = true },
        FieldType.Text or FieldType.Tag when reader.Take("INDEXEMPTY") => field with { IndexesEmpty = true },
        FieldType.Text or FieldType.Tag when reader.Take("WITHSUFFIXTRIE") => field with { HasSuffixHint = true },
        _ => null,
    };

    private static Field? WithSetting(Field field, ArgumentReader reader)
    {
        // The next field may be named like a setting, as in "weight NUMERIC".
        var value = reader.Peek(1);
        if (Keywords.Find<FieldType>(value) is not null || "AS".Equals(value, StringComparison.OrdinalIgnoreCase))
            return null;
        return field.Type switch
        {
            FieldType.Text when reader.Take("WEIGHT") =>
                field with { Weight = reader.Number("WEIGHT", 0, Literal.MaxWeight) },
            FieldType.Text when reader.Take("PHONETIC") => throw SearchException.Unsupported("PHONETIC"),
            FieldType.Tag when reader.Take("SEPARATOR") => reader.Next("SEPARATOR") is [var separator]
                ? field with { Separator = separator }
                : throw Literal.Bad("SEPARATOR", "expected one character"),
            _ => null,
        };
    }

    // vector = (FLAT | HNSW) count {name value}
    private static VectorOptions Vector(ArgumentReader command)
    {
        var isHnsw = command.Take("HNSW");
        if (!isHnsw && !command.Take("FLAT"))
            throw SearchException.Unsupported($"VECTOR {Literal.Excerpt(command.Next("VECTOR"))}");
        var reader = new ArgumentReader(command.List("VECTOR"));
        var options = new VectorOptions(isHnsw, default, 0, default);
        VectorType? type = null;
        Metric? metric = null;
        while (!reader.IsAtEnd)
        {
            var name = Literal.Excerpt(reader.Next("VECTOR")).ToUpperInvariant();
            if (name == "TYPE")
                type = Keywords.Read<VectorType>(reader, name);
            else if (name == "DISTANCE_METRIC")
                metric = Keywords.Read<Metric>(reader, name);
            else if (name is "INITIAL_CAP" or "BLOCK_SIZE")
                reader.Integer(name); // Only hints for allocation.
            else
                options = WithSize(options, name, reader);
        }
        return type is null || metric is null || options.Dimensions == 0
            ? throw Literal.Bad("VECTOR", "TYPE, DIM and DISTANCE_METRIC are required")
            : options with { Type = type.Value, Metric = metric.Value };
    }

    private static VectorOptions WithSize(VectorOptions options, string name, ArgumentReader reader) => name switch
    {
        "DIM" => options with { Dimensions = reader.Integer(name, 1, MaxDimensions) },
        _ when !options.IsHnsw => throw SearchException.Unsupported($"{name} for FLAT"),
        "M" => options with { M = reader.Integer(name, 2, MaxM) },
        "EF_CONSTRUCTION" => options with { EfConstruction = reader.Integer(name, 1, MaxEfConstruction) },
        "EF_RUNTIME" => options with { EfRuntime = reader.Integer(name, 1, MaxEfRuntime) },
        "EPSILON" => options with { Epsilon = reader.Number(name, 0, float.MaxValue) },
        _ => throw SearchException.Unsupported($"{name} for HNSW"),
    };
}
