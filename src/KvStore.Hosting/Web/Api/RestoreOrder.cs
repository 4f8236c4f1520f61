using System.Text.Json;
using KvStore.Backup;
using KvStore.Backup.Undo;
using KvStore.Hosting.Web.Access;

namespace KvStore.Hosting.Web.Api;

/// <summary>The body of <c>POST /restore</c>. A moment of null is the latest.</summary>
internal sealed record RestoreOrder(DateTimeOffset? Moment, KeyFilter Filter, UndoMode Mode, bool IsDryRun)
{
    /// <summary>Refuses unknown fields, because a misspelled <c>match</c> would restore all keys.</summary>
    /// <exception cref="ApiException">The body is invalid.</exception>
    public static RestoreOrder Read(JsonElement body, DateTimeOffset now)
    {
        if (body.EnumerateObject().Any(static f => f.Name is not ("until" or "mode" or "match" or "db" or "dryRun")))
            throw ApiException.Invalid("the fields are until, mode, dryRun, match and db");
        if (!body.TryGetProperty("dryRun", out var dry)
            || dry.ValueKind is not (JsonValueKind.True or JsonValueKind.False))
            throw ApiException.Invalid("dryRun must be true or false");
        var mode = Text(body, "mode") switch
        {
            "missing" => UndoMode.Missing,
            "merge" => UndoMode.Merge,
            "replace" => UndoMode.Replace,
            _ => throw ApiException.Invalid("mode must be missing, merge or replace"),
        };
        try
        {
            string[] patterns = body.TryGetProperty("match", out _) ? [Text(body, "match")] : [];
            var filter = new KeyFilter(patterns, Database(body));
            return new(MomentText.Parse(Text(body, "until"), now), filter, mode, dry.GetBoolean());
        }
        catch (FormatException error)
        {
            throw ApiException.Invalid(error.Message);
        }
    }

    private static int? Database(JsonElement body) =>
        !body.TryGetProperty("db", out var value) ? null
        : value.ValueKind == JsonValueKind.Number && value.TryGetInt32(out var database) ? database
        : throw ApiException.Invalid("db must be an integer");

    private static string Text(JsonElement body, string name) =>
        body.TryGetProperty(name, out var value) && value.ValueKind == JsonValueKind.String
            ? value.GetString()!
            : throw ApiException.Invalid($"{name} must be a string");
}
