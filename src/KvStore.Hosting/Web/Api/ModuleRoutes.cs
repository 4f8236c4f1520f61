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

    public static ModuleView? ViewOf(string type) => StoreCommands.Table.Types.ModuleNamed(type)?.View;

    public static Task ListAsync(ApiRequest request) => request.WriteAsync(
        from module in StoreCommands.Table.Types.Modules.DistinctBy(static m => m.TypeName, StringComparer.Ordinal)
        let view = module.View
        select new { Type = module.TypeName, view.Title, view.Noun, view.Add, view.AddCreates, Counts = view.Count });

    public static async Task<ValuePage> ReadAsync(StoreConnection store, KvValue key, ModuleView view)
    {
        var info = await store.AskAsync(view.Describe, key);
        var pairs = info.Items.Chunk(2).ToList();
        var figures = pairs.ToDictionary(static p => $"{p[0]}", static p => $"{p[1]}", StringComparer.Ordinal);
        var length = view.Count is null ? 0 : info.Find(view.Count)?.Integer ?? 0;
        return new(length, pairs, Cursor: null)
        {
            Points = view.Plot?.Invoke(figures, MaxPoints) is [var command, .. var arguments]
                ? await store.AskAsync([command, key, .. arguments.Select(static word => (KvValue)word)])
                : null,
        };
    }
}
