using KvStore.Commands.Execution;
using KvStore.Commands.Values.Json;
using KvStore.Protocol.Resp;

namespace KvStore.DataTypes.Json;

/// <summary>Changes every match of one kind, with a result for each.</summary>
internal sealed class MatchEdit
{
    private readonly JsonItem _root;
    private readonly JsonPath _path;
    private readonly JsonKind _kind;

    public MatchEdit(ref CommandContext context, JsonBudget budget, JsonKind kind, int pathIndex = 2)
    {
        _root = context.Load(budget) ?? throw new JsonRefusedException(Documents.NoKey);
        (_path, _kind) = (context.PathAt(pathIndex, budget), kind);
        IsLegacy = _path.IsLegacy;
    }

    /// <summary>Whether there must be a match, and the reply is only the last result.</summary>
    public bool IsLegacy { get; set; }

    /// <summary>Whether the matches are changed from the last to the first, so inner ones before outer ones.</summary>
    public bool IsBackwards { get; init; }

    /// <summary>The result of each match; null for one of another kind, or if the change returns null.</summary>
    public T?[] Apply<T>(Func<JsonItem, T?> change)
        where T : struct
    {
        var found = _path.Find(_root);
        if (IsLegacy && !found.Exists(item => item.Kind == _kind))
        {
            throw new JsonRefusedException($"{Documents.NoPath} or " + _kind switch
            {
                JsonKind.Number => "does not contains a number",
                JsonKind.Boolean => "not a bool",
                JsonKind.String => "not a string",
                _ => "not an array",
            });
        }
        var results = new T?[found.Count];
        for (var i = 0; i < found.Count; i++)
        {
            var at = IsBackwards ? found.Count - 1 - i : i;
            results[at] = found[at].Kind == _kind ? change(found[at]) : null;
        }
        return IsLegacy ? [Array.FindLast(results, static result => result is not null)] : results;
    }

    /// <summary>Saves the document if anything has changed. Reply first, because a reply can be too long.</summary>
    public void Save<T>(ref CommandContext context, T?[] results)
        where T : struct
    {
        if (Array.Exists(results, static result => result is not null))
            context.Save(_root);
    }

    /// <summary>Applies a change, replies and saves.</summary>
    public void Run<T>(ref CommandContext context, Func<JsonItem, T?> change, Action<ReplyWriter, T> write)
        where T : struct
    {
        var results = Apply(change);
        if (!IsLegacy)
            context.Reply.Array(results.Length);
        foreach (var result in results)
        {
            if (result is { } value)
                write(context.Reply, value);
            else
                context.Reply.Null();
        }
        Save(ref context, results);
    }

    /// <summary>Runs a change that returns the new length.</summary>
    public void Run(ref CommandContext context, Func<JsonItem, int?> change) =>
        Run(ref context, change, static (reply, length) => reply.Integer(length));
}
