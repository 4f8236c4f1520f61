using KvStore.Client;
using KvStore.Commands;
using KvStore.Commands.Views.Modules;
using KvStore.Hosting.Web.Access;

namespace KvStore.Hosting.Web.Api;

/// <summary>Shows the values of each module as its <see cref="ModuleView"/> says.</summary>
internal static class ModuleRoutes
{
    /// <summary>About one for each pixel of the console's plot.</summary>
    private const int MaxPoints = 600;

    private const int MaxRows = 100;

    public static ModuleView? ViewOf(string type) => StoreCommands.Table.Types.ModuleNamed(type)?.View;

    public static Task ListAsync(ApiRequest request) => request.WriteAsync(
        from module in StoreCommands.Table.Types.Modules.DistinctBy(static m => m.TypeName, StringComparer.Ordinal)
        let view = module.View
        select new
        {
            Type = module.TypeName, view.Title, view.Noun, view.Add, view.AddCreates, Counts = view.Count,
            view.LookUp, view.Times,
        });

    public static async Task<ValuePage> ReadAsync(StoreConnection store, KvValue key, ModuleView view)
    {
        var info = await store.AskAsync(view.Describe, key);
        var pairs = info.Items.Chunk(2).ToList();
        var figures = pairs.ToDictionary(static p => $"{p[0]}", static p => $"{p[1]}", StringComparer.Ordinal);
        var length = view.Count is null ? 0 : info.Find(view.Count)?.Integer ?? 0;
        var plot = view.Plot is null ? null : await store.AskAsync(WithKey(view.Plot(figures, MaxPoints), key));
        return new(length, pairs, Cursor: null)
        {
            Points = plot?.Items.Select(static row => row.Items.Take(2)),
            Bounds = plot?.Items.Select(static row => row.Items.Skip(2)),
            Contents = view.Contents is null ? null : await ReadContentsAsync(store, key, view.Contents),
        };
    }

    // A user who may not list the contents still sees the figures.
    private static async Task<object?> ReadContentsAsync(StoreConnection store, KvValue key, ModuleContents contents)
    {
        var reply = (await store.SendAsync([WithKey(contents.Command, key)]))[0];
        if (reply.IsError)
            return null;
        var cells = reply.Items.SelectMany(static item => item.Kind == ReplyKind.Array ? item.Items : [item]);
        var rows = contents.Labels?.Zip(cells, static (label, cell) => new object[] { label, cell })
            ?? cells.Cast<object>().Chunk(2);
        return new { contents.Title, contents.Columns, Rows = rows.Take(MaxRows) };
    }

    private static KvValue[] WithKey(string[] command, KvValue key) =>
        [command[0], key, .. command.Skip(1).Select(static word => (KvValue)word)];
}
