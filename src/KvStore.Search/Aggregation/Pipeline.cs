using KvStore.Search.Expressions;
using KvStore.Search.Language;
using KvStore.Search.Model;

namespace KvStore.Search.Aggregation;

/// <summary>Builds the plan of an aggregation from its clauses.</summary>
/// <param name="input">The columns of the hits.</param>
/// <param name="seed">For RANDOM_SAMPLE.</param>
internal sealed class Pipeline(HitColumns input, int seed)
{
    private readonly List<Step> _steps = [];

    // The properties that are read up to the last FILTER or SORTBY.
    private string[] _deciding = [];

    /// <summary>The columns after the last step so far.</summary>
    public Columns Output { get; private set; } = input;

    private bool IsGrouped => Output != input;

    // {property [AS name]}, or null for *
    public void Load(string[]? args)
    {
        if (IsGrouped)
            throw new SearchException("ERR LOAD must come before GROUPBY");
        input.LoadsAll |= args is null;
        for (var reader = new ArgumentReader(args ?? []); !reader.IsAtEnd;)
        {
            var source = Columns.NameOf(reader.Next("LOAD"));
            input.Load(source, reader.Take("AS") ? reader.Next("LOAD") : source);
        }
    }

    public void Apply(string expression, string name) => _steps.Add(
        new ApplyStep(ExpressionParser.Parse(expression, Output.Resolve), Output.Find(name) ?? Output.Add(name)));

    public void Filter(string expression)
    {
        _steps.Add(new FilterStep(ExpressionParser.Parse(expression, Output.Resolve)));
        _deciding = [.. input.Used];
    }

    public void Group(string[] properties, List<(string Name, string[] Args, string Alias)> reductions)
    {
        var names = Array.ConvertAll(properties, Columns.NameOf);
        var group = new GroupStep(Array.ConvertAll(names, Output.Resolve), [], new Columns());
        foreach (var name in names)
            group.Output.Add(name);
        foreach (var (name, args, alias) in reductions)
            group.Reducers.Add(Reducers.Parse(name, args, Output, seed ^ group.Output.Add(alias)));
        _steps.Add(group);
        Output = group.Output;
    }

    // {property [ASC | DESC]}; a max of 0 is none
    public void Sort(string[] args, int max)
    {
        if (args is [] && max == 0)
            return;
        var page = PageStep.Default;
        if (OpenPage() is { } at)
        {
            page = (PageStep)_steps[at];
            _steps.RemoveAt(at);
        }
        if (page.Keys.Count > 0)
            throw new SearchException("Multiple SORTBY steps are not allowed; list all properties in one");
        var keys = new List<SortKey>();
        for (var reader = new ArgumentReader(args); !reader.IsAtEnd;)
            keys.Add(SortKey.Read(reader, Output, "SORTBY"));
        _steps.Add(page with { Keys = keys, Count = max > 0 ? max : page.Count });
        _deciding = [.. input.Used];
    }

    public void Limit(int offset, int count)
    {
        if (OpenPage() is { } at)
            _steps[at] = (PageStep)_steps[at] with { Offset = offset, Count = count };
        else
            _steps.Add(new PageStep([], offset, count));
    }

    /// <summary>Ends the building.</summary>
    public Plan Build(Selection selection) => new(PushDown(selection), input, _steps);

    /// <summary>Reduces its plan to what decides the documents and their order. Null if the rows are groups.</summary>
    public Plan? KeyPlanOf(Plan plan)
    {
        if (IsGrouped)
            return null;
        var last = _steps.FindLastIndex(step => step is FilterStep or PageStep { Keys: not [] });
        List<Step> steps = [.. _steps.Where((step, i) => i <= last || step is PageStep)];
        if (steps is [.., PageStep page])
            steps[^1] = page with { DropsValues = true };
        var load = input.LoadOf(last < 0 ? [] : _deciding) with { Distances = plan.Selection.Load.Distances };
        return new(plan.Selection with { Load = load }, input, steps);
    }

    // Moves a leading count, sort or limit into the selection.
    private Selection PushDown(Selection selection)
    {
        var load = selection.Load with { IsWhole = input.LoadsAll && !IsGrouped, Values = input.Paths };
        selection = selection with { Load = load };
        var at = _steps.FindIndex(step => step is not ApplyStep);
        switch (_steps.ElementAtOrDefault(at))
        {
            case GroupStep { Keys: [] } group when group.Reducers.TrueForAll(reducer => reducer == Reducers.Count):
                _steps[at] = new CountStep(group);
                return selection with { Limit = 0 };
            case PageStep page when OrderOf(page) is { } order:
                _steps.RemoveAt(at);
                return selection with { Order = order, Offset = page.Offset, Limit = page.End };
            default:
                return selection;
        }

        // The index breaks ties by key, which equals a stable sort only of hits that come by key.
        Order? OrderOf(PageStep page) => page.Keys switch
        {
            [] => selection.Order,
            [var key] when selection.Order == Order.ByKey
                && _steps.Take(at).Cast<ApplyStep>().All(step => step.Column != key.Column) => input.OrderOf(key),
            _ => null,
        };
    }

    // As in RediSearch, SORTBY and LIMIT are one step in either order, unless FILTER or GROUPBY is between them.
    private int? OpenPage() =>
        _steps.FindLastIndex(step => step is not ApplyStep) is >= 0 and var at && _steps[at] is PageStep ? at : null;
}
