"""An import-linter contract against cycles of modules. Its own `acyclic_siblings` also forbids cycles of folders."""

from graphlib import CycleError, TopologicalSorter

from importlinter import Contract, ContractCheck, output


def list_packages(module):
    return {module[:index] for index, character in enumerate(module) if character == "."}


class AcyclicModules(Contract):
    """Lazy imports count too. Importing a module also imports its packages, except those of the importer."""

    def check(self, graph, verbose):  # noqa: ARG002
        edges = {
            module: {
                loaded
                for imported in graph.find_modules_directly_imported_by(module) - {module}
                for loaded in (imported, *list_packages(imported) - list_packages(f"{module}."))
            }
            for module in graph.modules
        }
        try:
            TopologicalSorter(edges).prepare()
        except CycleError as error:
            return ContractCheck(kept=False, metadata={"cycle": error.args[1][::-1]})
        return ContractCheck(kept=True)

    def render_broken_contract(self, check):
        output.print_error(" -> ".join(check.metadata["cycle"]))
